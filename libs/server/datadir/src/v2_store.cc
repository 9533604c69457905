#include "v2_store.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <etcdpp/base/bytes.h>
#include <etcdpp/proto/v2_request.h>
#include <etcdpp/wal/snapshot_file.h>

namespace etcdpp::server {

namespace {

bool writes_v2_key(const raft::Entry& entry) {
  if (entry.type != raft::EntryType::kNormal) return false;
  const auto request = proto::find_v2_request(entry.data.view());
  return request && (request->method == "PUT" || request->method == "POST") && request->path.starts_with("/1/");
}

std::string member_text(const std::string& id, bool learner) {
  return learner ? id + " (learner)" : id;
}

}  // namespace

bool has_v2_keys(base::Env& env, const std::string& snap_directory, const std::vector<raft::Entry>& entries) {
  if (std::ranges::any_of(entries, writes_v2_key)) return true;
  const std::vector<std::string> names = env.list(snap_directory).value_or(std::vector<std::string>());
  for (auto name = names.rbegin(); name != names.rend(); ++name) {
    if (!name->ends_with(".snap")) continue;
    // Within a string of the document, these quotes would have backslashes.
    if (const auto snapshot = wal::read_snapshot_file(env, snap_directory + "/" + *name)) {
      return snapshot->data.view().contains(R"("Path":"/1/)");
    }
  }
  return false;
}

std::string stale_members(const exchange::EtcdFacts& facts, const wal::SnapshotMarker& marker,
                          const std::vector<raft::Entry>& entries) {
  const auto changes_members = [&](const raft::Entry& entry) {
    return entry.type != raft::EntryType::kNormal && entry.index <= facts.consistent_index;
  };
  if (!marker.conf_state || marker.conf_state->voters.empty() || std::ranges::any_of(entries, changes_members)) {
    return {};
  }
  std::set<std::string> in_log;
  for (const raft::NodeId id : marker.conf_state->voters) in_log.insert(member_text(base::hex(id), false));
  for (const raft::NodeId id : marker.conf_state->learners) in_log.insert(member_text(base::hex(id), true));
  std::set<std::string> in_database;
  for (const std::string& id : facts.members) {
    in_database.insert(member_text(base::printable(id), std::ranges::count(facts.learners, id) != 0));
  }
  if (in_log == in_database) return {};
  return fmt::format("it lists the members {}, but the log has {}", fmt::join(in_database, ", "),
                     fmt::join(in_log, ", "));
}

}  // namespace etcdpp::server
