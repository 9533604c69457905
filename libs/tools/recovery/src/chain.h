#pragma once

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include <etcdpp/recovery/choice.h>

namespace etcdpp::recovery {

/// The entries that lead to one entry, as far back as the logs of all members have them. This is pure.
class Chain {
 public:
  /// If several logs reach equally far back, `preferred` wins.
  Chain(const std::vector<MemberFiles>& members, std::size_t preferred, Place end);

  bool empty() const { return parts_.empty(); }
  raft::Index first() const { return parts_.front().first; }
  /// The log that has the first entry.
  const LogFacts& oldest() const { return log(parts_.front().member); }

  /// Whether a database that has applied `applied` can continue with these entries.
  bool continues(const Place& applied) const;
  /// The entries after `applied`.
  std::vector<LogPart> after(raft::Index applied) const;

 private:
  const LogFacts& log(std::size_t member) const { return *members_[member].log; }
  std::pair<std::optional<std::size_t>, raft::Index> furthest_back(const Place& place, std::size_t preferred) const;
  raft::Term term_of(raft::Index index) const;

  const std::vector<MemberFiles>& members_;
  std::vector<LogPart> parts_;
};

/// A place where the files of a member end, before a gap or altogether.
struct End {
  Place place;
  std::size_t member = 0;
};

/// The highest place comes first.
std::vector<End> possible_ends(const std::vector<MemberFiles>& members);

}  // namespace etcdpp::recovery
