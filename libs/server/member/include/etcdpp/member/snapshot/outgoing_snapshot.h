#pragma once

#include <memory>

#include <etcdpp/base/result.h>
#include <etcdpp/exchange/export.h>
#include <etcdpp/proto/database_form.h>
#include <etcdpp/raft/types.h>

namespace etcdpp::server {

/// The state of this member on its way to a member that is behind the log.
///
/// Raft asks for it with a MsgSnap, whose own snapshot only says that one is needed. Put `snapshot` into the message
/// instead, and send the body that write() produces behind it. They belong together, because both come from one read
/// transaction. Then call Member::snapshot_sent(). Threads: one at a time, which may be slow.
struct OutgoingSnapshot {
  using Pace = exchange::Export::Pace;
  /// With the members as etcd 3.6 needs them.
  raft::Snapshot snapshot;
  std::unique_ptr<exchange::Export> source;

  /// Does what must be known before the first byte of the body. For a bbolt file, this takes as long as half of write(). The
  /// other member waits for the body only for a short time, so call this before the transfer begins.
  base::Result<> prepare(proto::DatabaseForm form, const Pace& pace) const;
  /// Passes the whole body to `sink`.
  base::Result<> write(proto::DatabaseForm form, const exchange::RowStreamEncoder::Sink& sink, const Pace& pace) const;

  static base::Result<OutgoingSnapshot> of(std::unique_ptr<exchange::Export> source);
};

}  // namespace etcdpp::server
