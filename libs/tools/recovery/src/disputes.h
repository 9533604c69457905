#pragma once

#include <vector>

#include <etcdpp/recovery/survey.h>

namespace etcdpp::recovery {

/// Compares the keys of all sound databases, and sets their `hash` and `disputed`. A bbolt file has no checksums, so only this finds a
/// value that the disk has changed. As with HashKV, only databases with the same compact revision can be compared.
void find_disputes(base::Env& env, std::vector<MemberFiles>& members, base::ProgressBar& progress);

}  // namespace etcdpp::recovery
