#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/state/membership.h>

#include "questions.h"

namespace etcdpp::server {

/// What members tell each other about their files, so that not all of them set theirs aside.

inline constexpr const char* kConditionPath = "/etcdpp/repair";
inline constexpr std::string_view kSoundCondition = "sound";
inline constexpr std::string_view kDamagedCondition = "damaged";
inline constexpr std::string_view kRefillingCondition = "refilling";

struct PeerCondition {
  /// One of the three words, or empty if no member of the cluster has answered.
  std::string_view condition{};
  std::vector<MemberRecord> members{};
};

/// A member of etcd, or of a release without repairs, counts as sound if it answers.
PeerCondition ask_condition(Questions& questions, const std::vector<std::string>& urls, std::uint64_t cluster_id);

}  // namespace etcdpp::server
