#include <etcdpp/state/cluster_version.h>

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include <etcdpp/config/config.h>

namespace etcdpp::server {

std::optional<Version> Version::parse(std::string_view text) {
  Version version;
  const char* const end = text.data() + text.size();
  const auto major = std::from_chars(text.data(), end, version.major);
  if (major.ec != std::errc() || major.ptr == end || *major.ptr != '.') return std::nullopt;
  const auto minor = std::from_chars(major.ptr + 1, end, version.minor);
  if (minor.ec != std::errc() || (minor.ptr != end && *minor.ptr != '.')) return std::nullopt;
  return version;
}

std::string Version::text() const { return fmt::format("{}.{}.0", major, minor); }

Version own_version() { return *Version::parse(config::kEtcdVersion); }

Version offered_version(std::string_view held, std::string_view cluster) {
  const Version limit = Version::parse(held).value_or(own_version());
  return std::min(own_version(), std::max(limit, Version::parse(cluster).value_or(limit)));
}

std::optional<Version> decide_version(std::string_view present, const MemberVersions& others, std::optional<Version> target, Version own) {
  const std::optional<Version> now = Version::parse(present);
  Version lowest = own;
  for (const auto& [id, version] : others) {
    if (!version && now) return std::nullopt;
    lowest = std::min(lowest, version.value_or(kLowestVersion));
  }
  const auto is_next_to_target = [&](const Version& version) { return version.major == target->major && version.minor == target->minor + 1; };
  if (now && target) return is_next_to_target(*now) && is_next_to_target(lowest) ? target : std::nullopt;
  if (now && lowest <= *now) return std::nullopt;
  return lowest;
}

}  // namespace etcdpp::server
