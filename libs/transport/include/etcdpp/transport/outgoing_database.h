#pragma once

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

namespace etcdpp::transport {

/// A stream that carries a database to another member. Transport::send_snapshot() returns it.
///
/// Threads: one at a time, but not the I/O thread of the transport, because write() waits. If it is destroyed before end(), the
/// transfer is aborted and counts as failed.
class OutgoingDatabase {
 public:
  virtual ~OutgoingDatabase() = default;
  /// Copies the bytes, and passes them on in larger pieces. It blocks while more than 1 MiB waits for the network. The
  /// error is kAborted if the other member accepts no more data; write nothing after that.
  virtual base::Result<> write(base::BytesView bytes) = 0;
  /// The database is complete. LocalMember::snapshot_sent() tells later whether the other member has taken it.
  virtual void end() = 0;
};

}  // namespace etcdpp::transport
