#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include <etcdpp/recovery/survey.h>

namespace etcdpp::recovery {

/// Tells which directories have one history. `etcdppctl recover` and `restore` ask this before they mix any files.
///
/// Equal ids prove nothing. They come from the flags, so a cluster keeps them when it is restored from a snapshot, when
/// its members start on empty volumes or on copies, and when one of them is forced to go on alone. Equal terms and
/// indices prove nothing either, because each such cluster counts for itself. But every request has an id that no other
/// one has. So a log that has the last committed request of another log continues that one.
///
/// The functions are pure. Time: that of comparing the checksums of each pair of logs.
struct Lineage {
  /// The directories of each history, as ascending indices in the survey. The history that reaches furthest comes
  /// first. A directory from before a fork is in both histories, and a blank one (MemberFiles::kBlank) is in none.
  /// A directory without a log has a history of its own, because only its keys can be compared (containment.h).
  std::vector<std::vector<std::size_t>> histories;
  /// For each pair of directories that cannot have one history, a clause that names them and says why. If there are
  /// several histories but no conflicts, the logs just do not overlap.
  std::vector<std::string> conflicts;
};
Lineage find_lineage(const std::vector<MemberFiles>& members);

/// A sentence for each history with a log, except the first, which says that nothing connects the two.
std::vector<std::string> doubts_about_history(const std::vector<MemberFiles>& members);

/// "m1, m2 and m3"
std::string directory_names(const std::vector<MemberFiles>& members, const std::vector<std::size_t>& history);

}  // namespace etcdpp::recovery
