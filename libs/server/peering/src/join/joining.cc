#include <etcdpp/peering/join/joining.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <etcdpp/base/bytes.h>
#include <etcdpp/config/identity.h>
#include <etcdpp/config/restored_cluster_id.h>
#include <etcdpp/config/source_address.h>
#include <etcdpp/datadir/old_etcd.h>
#include <etcdpp/peering/origin_guard.h>
#include <etcdpp/state/cluster_version.h>
#include <etcdpp/state/divergence.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/membership_rules.h>

#include "client/peer_versions.h"
#include "client/questions.h"
#include "client/running_cluster.h"
#include "late_names.h"

namespace etcdpp::server {

namespace {

constexpr base::Duration kJoinPatience = std::chrono::seconds(10);
constexpr base::Duration kFirstStartPatience = std::chrono::seconds(1);
/// The oldest version of a cluster that can have members of this version.
constexpr Version kOldestCluster{3, 0};

/// Finds this member among those of the cluster. Both lists must describe the same members.
base::Result<MemberRecord> find_self(const config::Config& config, const config::InitialCluster& flags, const RunningCluster& cluster, const config::Resolver& resolve) {
  const auto refused = [](const std::string& why) {
    return base::Error(Errc::kCannotJoin, "error validating peerURLs: " + why + "; --initial-cluster must name the members of the running cluster, and this one as it was added "
                                                                                "(see `etcdctl member list`)");
  };
  if (flags.size() != cluster.members.size())
    return refused(fmt::format("member count is unequal: the cluster has {} members, and --initial-cluster {}", cluster.members.size(), flags.size()));
  std::optional<MemberRecord> self;
  for (const MemberRecord& member : cluster.members) {
    const auto flag = std::ranges::find_if(flags, [&](const auto& named) { return same_urls(config::url_texts(named.second), member.peer_urls, resolve); });
    if (flag == flags.end())
      return refused(fmt::format("no match found for existing member ({:x}, [{}])", member.id, fmt::join(member.peer_urls, " ")));
    if (flag->first == config.name) self = member;
  }
  if (!self) return refused(fmt::format("the cluster does not have the member \"{}\"", config.name));
  return *std::move(self);
}

/// Nothing if the member does not answer.
std::optional<PeerVersions> ask_versions(Questions& questions, const std::vector<std::string>& urls, std::uint64_t cluster_id, base::Duration patience) {
  // The answer about the version does not say who gives it.
  const auto identity = questions.get(urls, "/members", patience);
  if (!identity || !identity->is_of_cluster(cluster_id)) return std::nullopt;
  const auto answer = questions.get(urls, "/version", patience);
  return answer ? std::optional(read_versions(*answer)) : std::nullopt;
}

base::Error incompatible(const std::string& why) { return base::Error(Errc::kCannotJoin, "incompatible with current running cluster: " + why); }

/// `finding` says why `old` is taken for an etcd before 3.5.
base::Error beside_old_etcd(const RunningCluster& cluster, const MemberRecord& old, const std::string& finding) {
  const std::string what = fmt::format("member {:x} {}. etcd 3.4 and older would crash beside this member. ", old.id, finding);
  if (old.client_urls.empty()) return incompatible(what + "Run etcdppd or a newer etcd on all members");
  const std::string name = old.name.contains('/') ? base::hex(old.id) : old.name;
  return incompatible(what + "If you have added this member, remove it again. " + way_from_old_etcd(cluster.members, {.id = old.id, .data_dir = name + ".etcdpp"}));
}

base::Result<> check_not_old(const RunningCluster& cluster, const MemberRecord& member, const std::optional<PeerVersions>& versions) {
  if (!versions || !versions->server || *versions->server >= kEtcd35) return {};
  return beside_old_etcd(cluster, member, fmt::format("is etcd {}.{}", versions->server->major, versions->server->minor));
}

/// Whether a server of this version may join.
base::Result<> check_versions(Questions& questions, const RunningCluster& cluster, std::uint64_t self) {
  std::optional<Version> version;
  const MemberRecord* silent = nullptr;
  bool downgrading = false;
  for (const MemberRecord& member : cluster.members) {
    if (member.id == self) continue;
    const auto versions = ask_versions(questions, member.peer_urls, cluster.id, kJoinPatience);
    ETCDPP_TRY(check_not_old(cluster, member, versions));
    if (!versions && !member.client_urls.empty()) silent = &member;
    if (!versions || !versions->cluster) continue;
    version = versions->cluster;
    if (*version < kOldestCluster || *version > own_version()) return incompatible(fmt::format("it has version {}, and this server {}", version->text(), own_version().text()));
    if (const auto enabled = questions.get(member.peer_urls, "/downgrade/enabled", kJoinPatience)) downgrading |= enabled->body.starts_with("true");
  }
  if (!version) return incompatible("no member tells the version of the cluster");
  if (silent && is_version_of_old_cluster(version))
    return beside_old_etcd(cluster, *silent, fmt::format("does not answer, and may be of version {}, like the cluster; if it is newer, start it first", version->text()));
  if (downgrading) return incompatible("a downgrade is enabled; wait until it has ended, or run `etcdctl downgrade cancel`");
  return {};
}

/// Whether a member of a new cluster may begin beside those that run. The others may be starting, so it asks as few as it can.
base::Result<> check_first_versions(Questions& questions, const RunningCluster& cluster, std::uint64_t self) {
  const auto first = ask_versions(questions, {cluster.told_by}, cluster.id, kFirstStartPatience);
  // Only etcd 3.5 can have older members beside it, and would pass on the entries of this one to them.
  if (first && first->server > kEtcd35) return {};
  for (const MemberRecord& member : cluster.members)
    if (member.id != self) ETCDPP_TRY(check_not_old(cluster, member, ask_versions(questions, member.peer_urls, cluster.id, kFirstStartPatience)));
  return {};
}

/// Whether the member that has told about the cluster has data, although no member has ever served.
bool was_just_restored(Questions& questions, const RunningCluster& cluster) {
  if (!std::ranges::all_of(cluster.members, [](const MemberRecord& member) { return member.client_urls.empty(); })) return false;
  bool restored = false;
  ask_about_store([&](net::OutgoingRequest request, Done<PeerAnswer> done) { done(questions.ask({cluster.told_by}, std::move(request), kFirstStartPatience)); }, cluster.id,
                  [&restored](PeerStore store) { restored = store == PeerStore::kUsed; });
  return restored;
}

/// Whether other members bootstrapped the cluster without `self`. The cluster ID is a hash of the first members' IDs, so
/// this is known as long as they all are members.
bool was_added_later(const RunningCluster& cluster, std::uint64_t self) {
  constexpr std::size_t kMaxMembers = 12;
  const std::size_t count = std::min(cluster.members.size(), kMaxMembers);
  for (std::size_t chosen = 1; chosen < std::size_t{1} << count; ++chosen) {
    std::vector<std::uint64_t> ids;
    for (std::size_t i = 0; i < count; ++i)
      if ((chosen >> i & 1) != 0) ids.push_back(cluster.members[i].id);
    const std::uint64_t id = config::cluster_id(ids);
    if (id == cluster.id || config::is_restored_cluster_id(cluster.id, id)) return !std::ranges::count(ids, self);
  }
  return false;
}

/// A shadow publishes only its name, and lacks client URLs also if it was promoted while it was down. But the first
/// members of a cluster, also of a restored one, have their names before they have run.
bool has_run(const config::Config& config, const RunningCluster& cluster, const MemberRecord& self) {
  return !self.client_urls.empty() || (self.started() && (self.is_learner || config.shadow || was_added_later(cluster, self.id)));
}

/// A member that `member add` has made room for must not found a cluster. Unlike the first members, it has no name before it has run.
base::Result<> check_not_added(const config::Config& config, const RunningCluster& cluster, std::uint64_t id_by_flags) {
  const std::vector<std::string> urls = config::url_texts(config.initial_advertise_peer_urls);
  for (const MemberRecord& member : cluster.members)
    if (member.id != id_by_flags && member.name.empty() && member.client_urls.empty() && same_urls(member.peer_urls, urls))
      return base::Error(Errc::kCannotJoin, fmt::format("the running cluster of {} has added this member as {:x}, but the settings would found a new cluster. Start with "
                                                        "--initial-cluster-state=existing (ETCD_INITIAL_CLUSTER_STATE); the data directory can stay as it is",
                                                        cluster.told_by, member.id));
  return {};
}

/// With --initial-cluster-state=new, the member bootstraps a cluster, unless its peers at `urls` were restored.
base::Result<std::optional<Joining>> ask_before_bootstrap(const config::Config& config, const config::InitialCluster& flags, Questions& questions,
                                                          const std::vector<std::string>& urls, base::Logger& logger) {
  ETCDPP_ASSIGN(const config::BootstrapIdentity identity, config::bootstrap_identity(flags, config.initial_cluster_token));
  const auto self = std::ranges::find(identity.members, config.name, &config::BootstrapMember::name);
  if (self == identity.members.end()) return std::nullopt;
  const auto is_restored = [&](const RunningCluster& found) { return config::is_restored_cluster_id(found.id, identity.cluster_id); };
  const auto check_is_new = [&](const RunningCluster& found) -> base::Result<> {
    const bool of_flags = found.id == identity.cluster_id || is_restored(found);
    for (const MemberRecord& member : found.members)
      // A member that was replaced has another id than the flags give, but its old address.
      if (!member.client_urls.empty() && (member.id == self->id || (of_flags && same_urls(member.peer_urls, config::url_texts(config.initial_advertise_peer_urls)))))
        return base::Error(Errc::kCannotJoin, fmt::format("member {0:x} has already been bootstrapped. If its data directory is lost, run `etcdppctl member replace "
                                                          "{0:x}`, and start with the settings that it shows", member.id));
    return check_not_added(config, found, self->id);
  };
  // After a restored peer, the others are asked too: a wiped member of a surviving cluster must not change sides.
  bool met_restored = false;
  auto cluster = find_cluster(questions, urls, kFirstStartPatience, [&](const RunningCluster& found) {
    met_restored = met_restored || is_restored(found);
    return !met_restored || !check_is_new(found);
  });
  if (!cluster) return std::nullopt;
  ETCDPP_TRY(check_is_new(*cluster));
  if (cluster->id != identity.cluster_id && !is_restored(*cluster)) return std::nullopt;
  ETCDPP_TRY(check_first_versions(questions, *cluster, self->id));
  // With an empty log, this member can take the database also from a leader that needs it for its majority.
  if (is_restored(*cluster) || was_just_restored(questions, *cluster)) return join_as(self->id, *std::move(cluster), logger);
  return std::nullopt;
}

}  // namespace

base::Result<std::optional<Joining>> ask_cluster(const config::Config& config, std::shared_ptr<net::Tls> tls, const base::Clock& clock, base::Logger& logger) {
  ETCDPP_ASSIGN(const config::InitialCluster flags, config.members());
  const bool joins = config.initial_cluster_state == "existing";
  // As in etcd, a member that joins has the URLs with which it was added, whatever it advertises.
  const auto& own_urls = joins && flags.contains(config.name) ? flags.at(config.name) : config.initial_advertise_peer_urls;
  ETCDPP_TRY(when_names_resolve(logger, [&](const auto& resolve) { return config::check_local_member(flags, config.name, own_urls, resolve); }));
  std::vector<std::string> urls;
  for (const auto& [name, members_urls] : flags)
    if (name != config.name) std::ranges::copy(config::url_texts(members_urls), std::back_inserter(urls));
  std::ranges::sort(urls);
  if (urls.empty() && !joins) return std::nullopt;
  Questions questions(clock, std::move(tls), config::peer_source_address(config));
  if (!joins) return ask_before_bootstrap(config, flags, questions, urls, logger);
  // A restored cluster and the survivors of the old one can list the same URLs. Prefer the one that has added this member.
  std::optional<RunningCluster> matching;
  auto cluster = find_cluster(questions, urls, kJoinPatience, [&](const RunningCluster& found) {
    const auto listed = find_self(config, flags, found, config::address_of);
    const bool added = listed && listed->name.empty();
    if (added || (listed && !matching)) matching = found;
    return added;
  });
  if (matching) cluster = std::move(matching);
  if (!cluster)
    return base::Error(Errc::kCannotJoin, fmt::format("cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs ({}); start "
                                                      "the cluster first, or correct --initial-cluster. If the cluster has never run, start with --initial-cluster-state=new",
                                                      fmt::join(urls, ", ")));
  ETCDPP_ASSIGN(const MemberRecord self, when_names_resolve(logger, [&](const auto& resolve) { return find_self(config, flags, *cluster, resolve); }));
  const bool ran_before = has_run(config, *cluster, self);
  if (config.shadow && self.is_learner && ran_before)
    return base::Error(Errc::kCannotJoin, "this shadow has run before, and its data directory is not here").with_next_step(way_to_replace_shadow(config));
  if (ran_before)
    return base::Error(Errc::kCannotJoin, fmt::format("member {0:x} has already been running as \"{1}\", and its data directory is not here. Without it, the member would not "
                                                      "know what it has promised to the others. Give back the directory, or replace the member with "
                                                      "`etcdppctl member replace {0:x}`", self.id, self.name));
  ETCDPP_TRY(may_start(std::ranges::count_if(cluster->members, &MemberRecord::is_learner), config.max_learners));
  ETCDPP_TRY(check_versions(questions, *cluster, self.id));
  return join_as(self.id, *std::move(cluster), logger);
}

}  // namespace etcdpp::server
