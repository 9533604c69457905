#include "unfinished_restore.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <etcdpp/base/temporary.h>
#include <etcdpp/config/restored_cluster_id.h>

#include "high_water_mark.h"
#include "past_search.h"

namespace etcdpp::ctl {
namespace {

bool has_archived_to(const archive::Catalog& catalog, std::uint64_t member_id) {
  return std::ranges::find(catalog.items, member_id, &archive::Item::member_id) != catalog.items.end();
}

/// The newest timeline of a cluster with these membership flags, unless it is being restored or has the member's
/// objects.
archive::Catalog* timeline_without(PastSources& sources, const recovery::NewMember& member, TermWish wish) {
  archive::Catalog* newest = nullptr;
  for (archive::Catalog& catalog : sources.reader.timelines()) {
    const std::uint64_t id = catalog.timeline.cluster_id;
    const bool may_be_in_first_term =
        wish == TermWish::kMaybeFirst && sources.timeline != nullptr && sources.timeline->timeline < catalog.timeline;
    if (id == member.cluster_id ? may_be_in_first_term : config::is_restored_cluster_id(id, member.cluster_id))
      newest = &catalog;
  }
  return newest == nullptr || newest == sources.timeline || has_archived_to(*newest, member.id) ? nullptr : newest;
}

/// Not every member archives, but each one publishes its client URLs when it starts. This looks for them in the newest
/// state of the timeline, and returns true if that cannot be restored.
bool may_wait_for(std::uint64_t member_id, archive::Catalog& catalog, PastSources& sources, const std::string& scratch,
                  const base::Clock& clock, base::ProgressBar& progress) {
  const auto work = base::TemporaryDirectory::create(base::posix_env(), scratch + "/unfinished", "");
  if (!work) return true;
  archive::Catalog* const chosen = std::exchange(sources.timeline, &catalog);
  std::vector<std::string> files = std::exchange(sources.files, {}), older = std::exchange(sources.older, {});
  exchange::RowSource rows;
  const auto found = find_past_state(sources, {.latest = true}, rows, work->path(), clock, progress);
  sources.timeline = chosen;
  sources.files = std::move(files);
  sources.older = std::move(older);
  bool waits = false;
  const auto visit = [&](backend::Bucket bucket, base::BytesView key, base::BytesView value) -> base::Result<> {
    if (bucket == backend::Bucket::kMembers && key == base::hex(member_id)) waits = !value.contains("\"clientURLs\"");
    return {};
  };
  return !found || !rows.read(visit) || waits;
}

base::Result<std::uint32_t> state_hash_of(recovery::RestoreOptions options, const std::string& scratch) {
  if (options.expected_state_hash) return *options.expected_state_hash;
  options.dry_run = true;
  options.data_dir = scratch + "/trial";
  options.wal_dir.clear();
  options.scratch.clear();
  options.rows.file.clear();  // The real restore still needs it.
  ETCDPP_ASSIGN(const recovery::Restored trial, recovery::restore(options));
  return trial.state_hash;
}

/// The term with which `options` give a member of that cluster, or nothing if it began with another state.
base::Result<std::optional<raft::Term>> term_to_join(std::uint64_t cluster_id, const recovery::NewMember& member,
                                                     const recovery::RestoreOptions& options, TermWish wish,
                                                     const std::string& scratch) {
  if (cluster_id == member.cluster_id) return std::optional<raft::Term>(1);
  ETCDPP_ASSIGN(const std::uint32_t hash, state_hash_of(options, scratch));
  for (raft::Term term = wish == TermWish::kGiven ? options.term : kTermMargin; term <= options.term;
       term += kTermMargin)
    if (config::restored_cluster_id(member.cluster_id, hash, term) == cluster_id) return std::optional(term);
  return std::optional<raft::Term>();
}

}  // namespace

base::Result<std::optional<UnfinishedRestore>> find_unfinished_restore(PastSources& sources,
                                                                       const recovery::RestoreOptions& options,
                                                                       TermWish wish, const std::string& scratch,
                                                                       base::ProgressBar& progress) {
  std::optional<UnfinishedRestore> none;
  ETCDPP_ASSIGN(const recovery::NewMember member, recovery::new_member(options.member, options.resolve));
  archive::Catalog* const unfinished = timeline_without(sources, member, wish);
  if (unfinished == nullptr) return none;
  // Any other term asks for a new cluster.
  const auto follows_given_term = [&options](const archive::Item& item) {
    return options.term <= item.term && item.term < options.term + kTermMargin;
  };
  if (wish == TermWish::kGiven && std::ranges::none_of(unfinished->items, follows_given_term)) return none;
  const auto archivers = std::ranges::count_if(
      member.members, [unfinished](const wal::MemberRecord& peer) { return has_archived_to(*unfinished, peer.id); });

  const std::uint64_t id = unfinished->timeline.cluster_id;
  ETCDPP_ASSIGN(const std::optional<raft::Term> term, term_to_join(id, member, options, wish, scratch));
  if (term == options.term || !may_wait_for(member.id, *unfinished, sources, scratch, options.clock, progress))
    return none;
  const std::string cluster =
      fmt::format("cluster {:x}, which was restored earlier with the same membership flags", id);
  UnfinishedRestore found;
  if (!term) {
    found.explanation = "this member cannot join " + cluster +
                        ", because its state or its revision differs. To restore a member of that cluster, use the "
                        "command that its first restore printed.";
  } else if (*term == 1 || std::cmp_greater(archivers, member.members.size() / 2)) {
    found = {term, "This member completes " + cluster + "."};
  } else {
    found.explanation = fmt::format(
        "cluster {:x} was already restored from this state. Add --term {} to restore another of its members.", id,
        *term);
  }
  return std::optional(found);
}

}  // namespace etcdpp::ctl
