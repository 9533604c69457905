#include "version_monitor.h"

#include <algorithm>
#include <chrono>
#include <optional>

#include <fmt/format.h>

#include <etcdserverpb/raft_internal.pb.h>

namespace etcdpp::server {

namespace {

/// How often the leader looks whether the members have other versions, as in etcd.
constexpr base::Duration kVersionInterval = std::chrono::seconds(4);

}  // namespace

void VersionMonitor::look_at_versions() {
  next_version_look_ = ports_.clock.now() + kVersionInterval;
  follow_cluster_version();
  tell_of_hold();
  if (!ports_.member.is_leader()) return;
  const auto known = ports_.facts();
  std::vector<raft::NodeId> others;
  for (const auto& [id, member] : known->membership.members())
    if (id != ports_.member.member_id) others.push_back(id);
  ports_.ask_versions(std::move(others),
                      [this, term = ports_.member.term.load()](const base::Result<MemberVersions>& versions) {
                        if (!versions || !ports_.member.is_leader() || ports_.member.term != term) return;
                        decide(*versions);
                      });
}

void VersionMonitor::decide(const MemberVersions& versions) {
  const auto known = ports_.facts();
  const std::string& before = known->membership.cluster_version();
  const Downgrade& downgrade = known->membership.downgrade();
  const std::optional<Version> target = downgrade.enabled ? Version::parse(downgrade.target) : std::nullopt;
  const Version own = offered_version(ports_.config.hold_cluster_version, before);
  if (const auto next = decide_version(before, versions, target, own)) return propose_cluster_version(before, *next);
  if (own == target && std::ranges::all_of(versions, [&](const auto& member) { return member.second == own; })) {
    end_downgrade(own);
  }
}

void VersionMonitor::end_downgrade(Version target) {
  const base::Instant now = ports_.clock.now();
  if (ports_.config.downgrade_check_time <= base::Duration::zero() || now < next_downgrade_check_) return;
  next_downgrade_check_ = now + ports_.config.downgrade_check_time;
  ports_.logger.info("the cluster has been downgraded", {{"cluster-version", target.text()}});
  // If this fails, the next check repeats it.
  ports_.propose(RequestField::kDowngradeInfoSet, membershippb::DowngradeInfoSetRequest().SerializeAsString(),
                 [](const base::Result<ResponseMessage>&) {});
}

void VersionMonitor::propose_cluster_version(const std::string& before, Version next) {
  if (std::exchange(proposed_, next) == next) return;
  const std::string minor = fmt::format("{}.{}", next.major, next.minor);
  if (before.empty())
    ports_.logger.info("setting up initial cluster version using v3 API", {{"cluster-version", minor}});
  else
    ports_.logger.info("updating cluster version using v3 API",
                       {{"from", before.substr(0, before.rfind('.'))}, {"to", minor}});
  membershippb::ClusterVersionSetRequest request;
  request.set_ver(next.text());
  ports_.propose(RequestField::kClusterVersionSet, request.SerializeAsString(),
                 [this](const base::Result<ResponseMessage>& applied) {
                   proposed_.reset();
                   if (!applied) next_version_look_ = ports_.clock.now() + kOwnRetryPause;
                 });
}

void VersionMonitor::follow_cluster_version() {
  const auto known = ports_.facts();
  const auto cluster = Version::parse(known->membership.cluster_version());
  if (!cluster || *cluster == kLowestVersion || Version::parse(known->storage_version) == cluster) return;
  ports_.set_storage_version(cluster->text());
}

void VersionMonitor::tell_of_hold() {
  const std::optional<Version> held = Version::parse(ports_.config.hold_cluster_version);
  if (!held) return;
  const auto known = ports_.facts();
  const std::string& present = known->membership.cluster_version();
  const std::optional<Version> cluster = Version::parse(present);
  if (!cluster || std::exchange(told_version_, present) == present) return;
  if (*cluster <= *held) {
    return ports_.logger.info("this member holds the version of the cluster",
                              {{"held-version", held->text()}, {"cluster-version", present}});
  }
  ports_.logger.warn(
      "the cluster is above --hold-cluster-version already, so an etcd of that version cannot return yet",
      {{"held-version", held->text()},
       {"cluster-version", present},
       {"to-lower-it", fmt::format("etcdppctl downgrade enable {}.{}", cluster->major, cluster->minor - 1)}});
}

}  // namespace etcdpp::server
