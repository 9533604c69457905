#pragma once

#include <optional>
#include <string>
#include <vector>

#include <etcdpp/recovery/survey.h>

namespace etcdpp::recovery {

/// The entries of its log that a member knew to be committed, without their checksums.
std::vector<TermRun> committed_runs(const MemberFiles& files);

/// Whether the files name any member or cluster.
bool has_ids(const MemberFiles& files);

/// A clause that says why the ids of the two directories are those of different clusters, if they are.
std::optional<std::string> conflict_of_ids(const MemberFiles& a, const MemberFiles& b);

/// A clause that says why no run of one cluster can have left both directories, whatever their ids are. These functions
/// are pure.
std::optional<std::string> conflict_of_contents(const MemberFiles& a, const MemberFiles& b);

}  // namespace etcdpp::recovery
