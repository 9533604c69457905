#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace etcdpp::wal {

/// The description of a cluster member. It is stored in the log entry that adds the member, in the member's row in the
/// bucket `members`, and in the snapshot files.
struct MemberRecord {
  std::uint64_t id = 0;
  std::vector<std::string> peer_urls;
  bool is_learner = false;
  std::string name;
  std::vector<std::string> client_urls;

  bool started() const { return !name.empty(); }
  friend bool operator==(const MemberRecord&, const MemberRecord&) = default;
};

/// A member as JSON, byte for byte as etcd writes it (docs/formats/buckets.md), because this text is hashed and
/// compared.
std::string member_json(const MemberRecord& member);

}  // namespace etcdpp::wal
