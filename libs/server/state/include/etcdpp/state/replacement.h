#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>
#include <etcdpp/state/membership_rules.h>

namespace etcdpp::server {

/// What a member asks of the leader if it no longer knows its promises (--self-repair=replace). It may have voted in
/// any term, so its id is retired like that of a member which has crashed for ever.
struct ReplacementRequest {
  std::uint64_t cluster_id = 0;
  raft::NodeId old_id = raft::kNone;
  /// Set when the member runs under its new id.
  raft::NodeId new_id = raft::kNone;
  /// Those of the old member, as the cluster has them. They are empty until the cluster has reported them.
  std::vector<std::string> peer_urls{};
  /// A learner stays a learner.
  bool votes = false;
  friend bool operator==(const ReplacementRequest&, const ReplacementRequest&) = default;
};

struct ReplacementStep {
  enum class Kind {
    kRemove,   ///< Remove the member `id`.
    kAdd,      ///< Add a learner with the URLs of the request.
    kJoin,     ///< The member may start as `id`, with an empty directory.
    kPromote,  ///< Promote `id` if it has caught up.
    kDone,
  };
  Kind kind = Kind::kDone;
  raft::NodeId id = raft::kNone;
  friend bool operator==(const ReplacementStep&, const ReplacementStep&) = default;
};

/// The leader's next step. It follows from the present members alone, so anybody may crash between two steps. Nobody is
/// removed unless the learner could be added afterwards, by the rules of --strict-reconfig-check. The errors are those
/// of such changes. This function is pure.
base::Result<ReplacementStep> next_replacement_step(const Membership& membership, const ReplacementRequest& request,
                                                    const Connections& connections, std::int64_t max_learners);

/// A request as JSON, for the leader and for the file.
std::string encode_replacement(const ReplacementRequest& request);
std::optional<ReplacementRequest> decode_replacement(std::string_view text);

/// The file `member/REPLACING` holds the request from before it is first sent until the last step. After the removal,
/// nothing else says that the member belongs to the cluster.
std::string replacement_path(const config::Config& config);
/// Returns nothing if there is no readable request.
std::optional<ReplacementRequest> read_replacement(base::Env& env, const config::Config& config);
/// When this returns, the request is durable. A crash leaves the old one or the new one.
base::Result<> write_replacement(base::Env& env, const config::Config& config, const ReplacementRequest& request);
/// Writes the request to replace this member, if the ids are known. From then on, its files must not be used.
base::Result<> retire_id(base::Env& env, const config::Config& config, std::uint64_t cluster_id, raft::NodeId id);

}  // namespace etcdpp::server
