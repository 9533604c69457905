#pragma once

namespace etcdpp::proto {

/// The format in which a database is sent to another member. The sender names the form in the Content-Type.
///
/// In the headers of every request and answer, a member says whether it accepts rows. The transport remembers only the
/// latest statement of each member, because a real etcd may replace a member of etcdpp, and the other way round.
enum class DatabaseForm {
  /// A bbolt file, which every member accepts.
  kBolt,
  /// The rows themselves (exchange/row_stream.h). A new version of that format needs a new name in introduction.h.
  kRows,
};

}  // namespace etcdpp::proto
