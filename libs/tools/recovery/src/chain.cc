#include "chain.h"

#include <algorithm>
#include <functional>

namespace etcdpp::recovery {

Chain::Chain(const std::vector<MemberFiles>& members, std::size_t preferred, Place end) : members_(members) {
  for (raft::Index at = end.index, term = end.term;;) {
    const auto [member, first] = furthest_back({term, at}, preferred);
    if (!member || (!parts_.empty() && first >= at)) break;
    // The entry `at` is already in the part that follows, which has led here.
    parts_.insert(parts_.begin(), {*member, first, parts_.empty() ? at : at - 1});
    at = first;
    term = log(*member).term_of(first);
  }
}

bool Chain::continues(const Place& applied) const {
  if (parts_.empty() || applied.index + 1 < first() || applied.index > parts_.back().last) return false;
  const raft::Term term = term_of(applied.index);
  return term == 0 || applied.term == 0 || term == applied.term;
}

std::vector<LogPart> Chain::after(raft::Index applied) const {
  std::vector<LogPart> rest;
  for (LogPart part : parts_) {
    part.first = std::max(part.first, applied + 1);
    if (part.first <= part.last) rest.push_back(part);
  }
  return rest;
}

std::pair<std::optional<std::size_t>, raft::Index> Chain::furthest_back(const Place& place, std::size_t preferred) const {
  std::pair<std::optional<std::size_t>, raft::Index> best{std::nullopt, place.index};
  const auto consider = [&](std::size_t member) {
    if (!members_[member].log || log(member).term_of(place.index) != place.term) return;
    // Another cluster with the same ids has the same first entries, and the same empty ones.
    if (members_[member].history != members_[preferred].history && log(member).checksum_of(place.index) == 0) return;
    const raft::Index first = log(member).unbroken_from(place.index);
    if (!best.first || first < best.second) best = {member, first};
  };
  consider(preferred);
  for (std::size_t member = 0; member < members_.size(); ++member) consider(member);
  return best;
}

raft::Term Chain::term_of(raft::Index index) const {
  for (const LogPart& part : parts_)
    if (part.first <= index && index <= part.last) return log(part.member).term_of(index);
  return 0;
}

std::vector<End> possible_ends(const std::vector<MemberFiles>& members) {
  std::vector<End> ends;
  const auto is_blank = [](const MemberFiles& files) { return files.history == MemberFiles::kBlank; };
  const bool all_blank = std::ranges::all_of(members, is_blank);
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (is_blank(members[i]) && !all_blank) continue;
    if (members[i].log) {
      const auto& runs = members[i].log->runs;
      for (std::size_t run = 0; run < runs.size(); ++run)
        if (run + 1 == runs.size() || runs[run].last + 1 != runs[run + 1].first) ends.push_back({{runs[run].term, runs[run].last}, i});
    }
    for (const DatabaseFacts& database : members[i].databases) ends.push_back({database.place(), i});
  }
  std::ranges::stable_sort(ends, std::greater(), &End::place);
  return ends;
}

}  // namespace etcdpp::recovery
