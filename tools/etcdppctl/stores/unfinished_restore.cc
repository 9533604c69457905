#include "unfinished_restore.h"

#include <algorithm>

#include <fmt/format.h>

#include <etcdpp/config/restored_cluster_id.h>
#include <etcdpp/recovery/errc.h>

#include "high_water_mark.h"

namespace etcdpp::ctl {
namespace {

bool has_archived_to(const archive::Catalog& catalog, std::uint64_t member_id) {
  return std::ranges::find(catalog.items, member_id, &archive::Item::member_id) != catalog.items.end();
}

}  // namespace

const archive::Catalog* find_unfinished_restore(PastSources& sources, const recovery::NewMember& member) {
  const archive::Catalog* newest = nullptr;
  for (const archive::Catalog& catalog : sources.reader.timelines())
    if (config::is_restored_cluster_id(catalog.timeline.cluster_id, member.cluster_id)) newest = &catalog;
  return newest == nullptr || newest == sources.timeline || has_archived_to(*newest, member.id) ? nullptr : newest;
}

base::Result<std::optional<raft::Term>> term_to_join(const archive::Catalog& unfinished,
                                                     const recovery::NewMember& member,
                                                     recovery::RestoreOptions options, const std::string& scratch) {
  std::uint32_t hash = options.expected_state_hash.value_or(0);
  if (!options.expected_state_hash) {
    options.dry_run = true;
    options.data_dir = scratch + "/trial";
    options.wal_dir.clear();
    options.scratch.clear();
    options.rows.file.clear();  // The real restore still needs it.
    ETCDPP_ASSIGN(const recovery::Restored trial, recovery::restore(options));
    hash = trial.state_hash;
  }
  std::size_t archivers = 0;
  for (const wal::MemberRecord& peer : member.members)
    if (has_archived_to(unfinished, peer.id)) ++archivers;
  for (raft::Term term = kTermMargin; term < options.term; term += kTermMargin) {
    if (config::restored_cluster_id(member.cluster_id, hash, term) != unfinished.timeline.cluster_id) continue;
    if (archivers > member.members.size() / 2) return std::optional(term);
    return base::Error(recovery::Errc::kOtherState,
                       fmt::format("cluster {:x} was already restored from this state. Add --term {} to restore "
                                   "another of its members, or --term {} to start a new cluster",
                                   unfinished.timeline.cluster_id, term, options.term));
  }
  return std::optional<raft::Term>();
}

}  // namespace etcdpp::ctl
