#pragma once

#include <cstdint>
#include <string_view>

#include <etcdpp/archive/upload.h>

namespace etcdpp::archive {

/// A base snapshot is *suspect* if its member turned out to have wrong keys. It is marked by a small object with its
/// name and this suffix, because a member can neither read nor rename objects. Restores and members then ignore it.
inline constexpr std::string_view kSuspectSuffix = ".suspect";

/// The name of the base snapshot that a marker refers to. Any other name is returned unchanged.
inline std::string_view without_suspect_suffix(std::string_view name) {
  if (name.ends_with(kSuspectSuffix)) name.remove_suffix(kSuspectSuffix.size());
  return name;
}

/// Up to where a member's keys are known to have been right. The two numbers may come from different comparisons.
struct LastMatch {
  std::int64_t revision = 0;
  std::uint64_t index = 0;

  /// A base snapshot of the matched revision itself may have been taken long after the comparison.
  bool covers(const Item& snapshot) const { return snapshot.end.revision < revision || snapshot.end.index <= index; }
};

/// Marks this member's base snapshots that `match` does not cover. It can be repeated. Errors: those of the store.
base::Result<> mark_suspects(const Folder& folder, const LastMatch& match);

}  // namespace etcdpp::archive
