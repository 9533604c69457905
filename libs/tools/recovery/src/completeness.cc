#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <etcdpp/recovery/choice.h>

namespace etcdpp::recovery {

namespace {

/// The members after the entry `last`, and whether each of them has a vote.
std::map<std::uint64_t, bool> votes_after(const std::vector<MemberFiles>& members, const Choice& choice,
                                          raft::Index last) {
  std::map<std::uint64_t, bool> votes;
  if (choice.database)
    for (const auto& member : members[choice.database->member].databases[choice.database->database].state.members)
      votes[member.id] = !member.is_learner;
  for (const LogPart& part : choice.parts) {
    for (const MemberChange& change : members[part.member].log->changes) {
      if (change.place.index < part.first || change.place.index > std::min(part.last, last)) continue;
      if (change.type == raft::ConfChangeType::kRemoveNode)
        votes.erase(change.member_id);
      else if (change.type != raft::ConfChangeType::kUpdateNode)
        votes[change.member_id] = change.type == raft::ConfChangeType::kAddNode;
    }
  }
  return votes;
}

/// A log that ends before its database or its commit index has lost synced entries, and perhaps more than these know.
bool has_whole_log(const MemberFiles& files) {
  if (!files.log || !files.log->damage.empty()) return false;
  const raft::Index end = files.log->end().value_or(Place{}).index;
  const DatabaseFacts* own = files.newest_database();
  return files.log->commit <= end && (own == nullptr || own->state.consistent_index <= end);
}

bool only_learns(const MemberFiles& files) {
  const DatabaseFacts* own = files.newest_database();
  return own != nullptr && std::ranges::any_of(own->state.members, [&](const auto& member) {
           return member.id == files.member_id() && member.is_learner;
         });
}

/// Decides which logs can vouch for what the chosen history has acknowledged.
class Witnesses {
 public:
  Witnesses(const std::vector<MemberFiles>& members, const Choice& choice)
      : members_(members), choice_(choice), history_(members[choice.member].history) {
    for (const MemberFiles& files : members)
      if (files.log && files.history == history_) chosen_.push_back(&files);
  }

  Completeness judge() {
    std::vector<std::string> not_counted;
    raft::Index committed = 0;
    for (const MemberFiles& files : members_) {
      if (files.log && files.history == history_) committed = std::max(committed, files.log->commit);
      if (!has_whole_log(files)) continue;
      if (const std::string why = objection(files); why.empty())
        witnesses_[files.log->member_id] = &files;
      else
        not_counted.push_back("The log of " + files.directory + " does not count, because " + why + ".");
    }
    // An uncommitted change of the members may never have taken effect.
    Completeness result = count_after(committed);
    if (result.voters == 0 || result.enough()) result = count_after(choice_.end.index);
    result.not_counted = std::move(not_counted);
    add_emptied_members(result.breaches);
    add_forced_starts(result.breaches);
    return result;
  }

 private:
  /// The first announcement of this member in the chosen history that passes the test, or null.
  template <class Test>
  const Announcement* find_announcement(std::uint64_t member_id, const Test& test) const {
    for (const MemberFiles* files : chosen_)
      for (const Announcement& announcement : files->log->announcements)
        if (announcement.member_id == member_id && test(announcement.place)) return &announcement;
    return nullptr;
  }

  /// Why a whole log is no witness, or nothing.
  std::string objection(const MemberFiles& files) const {
    if (files.refilling) return "its member was being refilled, and may have acknowledged more in its old log";
    if (files.set_aside) return "a repair has set it aside, and its member may have acknowledged more since";
    if (files.history == MemberFiles::kBlank) return "it has no request, like that of a member on an empty volume";
    if (files.history != history_) return "no entry connects it with the log of " + members_[choice_.member].directory;
    if (files.log->may_be_cut)
      return "it may be an incomplete copy: no preallocated space follows its last record, so the rest of that file or "
             "a later segment may be missing";
    const auto is_later = [reach = files.reach()](const Place& place) { return place > reach; };
    if (const Announcement* later = find_announcement(files.log->member_id, is_later))
      return "it may be an older copy: its member announced itself later, in entry " +
             std::to_string(later->place.index);
    return "";
  }

  Completeness count_after(raft::Index last) const {
    Completeness result;
    for (const auto& [id, vote] : votes_after(members_, choice_, last)) {
      if (!vote) continue;
      ++result.voters;
      if (witnesses_.contains(id)) ++result.logs;
    }
    return result;
  }

  /// A member that took part before its log began has forgotten what it promised, and may have elected a leader that
  /// lacked acknowledged entries.
  void add_emptied_members(std::vector<std::string>& breaches) const {
    for (const MemberFiles& files : members_) {
      if (files.repaired) continue;
      if (!files.log || (files.history != history_ && files.history != MemberFiles::kBlank)) continue;
      const raft::Term first = files.log->first_term;
      const auto is_earlier = [first](const Place& place) { return place.term < first; };
      if (const Announcement* earlier = find_announcement(files.log->member_id, is_earlier))
        breaches.push_back("Writes from before term " + std::to_string(first) + " may be missing: the log of " +
                           files.directory + " begins in that term, although its member ran in term " +
                           std::to_string(earlier->place.term) + ". So the member has lost its data and gone on.");
    }
  }

  /// The members that a forced start has removed may have acknowledged writes without the forced one.
  void add_forced_starts(std::vector<std::string>& breaches) const {
    std::map<raft::Index, std::uint64_t> removals;
    std::set<raft::Index> overwritten;
    for (const MemberFiles* files : chosen_) {
      for (const MemberChange& change : files->log->changes)
        if (change.forced) removals[change.place.index] = change.member_id;
      for (const Place& place : files->log->replaced) overwritten.insert(place.index);
    }
    for (auto removal = removals.begin(); removal != removals.end();) {
      const raft::Index first = removal->first;
      Completeness before{.voters = 1, .logs = 1};
      for (raft::Index index = first; removal != removals.end() && removal->first == index; ++removal, ++index) {
        const auto witness = witnesses_.find(removal->second);
        ++before.voters;
        if (witness != witnesses_.end() && !only_learns(*witness->second)) ++before.logs;
      }
      if (before.enough() && !overwritten.contains(first)) continue;
      breaches.push_back("Writes from before a start with --force-new-cluster may be missing: at entry " +
                         std::to_string(first) + ", one of " + std::to_string(before.voters) +
                         " members went on alone, and " +
                         (overwritten.contains(first) ? "dropped the entries that it did not know to be committed."
                                                      : "there are too few logs of the others here."));
    }
  }

  const std::vector<MemberFiles>& members_;
  const Choice& choice_;
  const std::size_t history_;
  /// The directories of that history which have a log.
  std::vector<const MemberFiles*> chosen_;
  std::map<std::uint64_t, const MemberFiles*> witnesses_;
};

}  // namespace

Completeness completeness(const std::vector<MemberFiles>& members, const Choice& choice) {
  return Witnesses(members, choice).judge();
}

}  // namespace etcdpp::recovery
