#include <etcdpp/datadir/old_etcd.h>

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/shell_command.h>

namespace etcdpp::server {

namespace {

constexpr std::string_view kOldSnapshot = "old-etcd.db";

/// --initial-cluster takes URLs with the same name for those of one member.
std::string distinct_name(const std::vector<MemberRecord>& members, const MemberRecord& member) {
  const bool distinct = member.started() && std::ranges::count(members, member.name, &MemberRecord::name) == 1;
  return distinct ? member.name : base::hex(member.id);
}

/// A member that has never run is left out, because the new cluster would wait for it.
std::string initial_cluster_of(const std::vector<MemberRecord>& members, std::uint64_t self) {
  std::vector<std::string> parts;
  for (const MemberRecord& member : members) {
    if (!member.started() && member.id != self) continue;
    for (const std::string& url : member.peer_urls) parts.push_back(distinct_name(members, member) + "=" + url);
  }
  return fmt::format("{}", fmt::join(parts, ","));
}

}  // namespace

bool is_version_of_old_cluster(const std::optional<Version>& cluster) {
  return cluster && *cluster > kLowestVersion && *cluster < kEtcd35;
}

std::string way_from_old_etcd(const std::vector<MemberRecord>& members, const MovingMember& example) {
  const auto self = std::ranges::find(members, example.id, &MemberRecord::id);
  base::ShellCommand save("etcdppctl");
  if (self != members.end() && !self->client_urls.empty()) save.flag("--endpoints", self->client_urls.front());
  save.word("snapshot").word("save").path(kOldSnapshot);

  base::ShellCommand restore("etcdppctl");
  restore.word("snapshot").word("restore").path(kOldSnapshot).flag("--data-dir", example.data_dir + "/restored");
  if (!example.wal_dir.empty()) restore.flag("--wal-dir", example.wal_dir + ".restored");
  if (self != members.end()) {
    restore.flag("--name", distinct_name(members, *self));
    restore.flag("--initial-cluster", initial_cluster_of(members, example.id));
    restore.flag("--initial-advertise-peer-urls", fmt::format("{}", fmt::join(self->peer_urls, ",")));
  }
  // With other ids, neither an old member nor an old log can be mixed into the new cluster.
  restore.flag("--initial-cluster-token", "etcdpp");
  return fmt::format(
      "Move the cluster through a snapshot: while etcd runs and no client writes, run `{}`, with the certificates and "
      "the user that it demands. Stop etcd on all members. As the owner of the data, run `{}`, and the commands that "
      "it prints for the other members. Then start etcdppd on the new directories. Keys of the v2 API are not in a "
      "snapshot. To avoid the outage, upgrade all members to etcd 3.5 first",
      save.text(), restore.text());
}

}  // namespace etcdpp::server
