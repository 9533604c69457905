#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>

#include "log/entries/request_parts.h"

namespace etcdpp::inspect::log {

/// A number that is known to lie between two others, both included.
struct Between {
  static constexpr std::int64_t kLargest = std::numeric_limits<std::int64_t>::max();

  std::int64_t least = 0;
  std::int64_t most = kLargest;

  static Between exactly(std::int64_t number) { return {number, number}; }
  bool exact() const { return least == most; }
  bool empty() const { return least > most; }
  bool holds(std::int64_t number) const { return least <= number && number <= most; }
  Between next() const { return {least + (least < kLargest ? 1 : 0), most + (most < kLargest ? 1 : 0)}; }
  Between within(const Between& other) const { return {std::max(least, other.least), std::min(most, other.most)}; }
  Between or_else(const Between& other) const { return {std::min(least, other.least), std::max(most, other.most)}; }
};

enum class Answer { kNo, kMaybe, kYes };

/// What is known about one key at some point of a log. By default, that is nothing. An absent key has zeros.
struct KeyKnowledge {
  Between created;
  Between modified;
  Between version;
  Between lease{std::numeric_limits<std::int64_t>::min(), Between::kLargest};

  static KeyKnowledge absent();
  Answer exists() const { return version.most == 0 ? Answer::kNo : version.least > 0 ? Answer::kYes : Answer::kMaybe; }
  bool exact() const { return created.exact() && modified.exact() && version.exact() && lease.exact(); }
  /// `value` is the value that the key has if it exists, or empty if that is unknown.
  Answer satisfies(const Compare& compare, std::optional<base::BytesView> value) const;
  /// The knowledge after a put with this revision.
  KeyKnowledge after(const Put& put, Between revision) const;
  /// The knowledge if the key is either like this or like the other.
  KeyKnowledge or_else(const KeyKnowledge& other) const;
};

}  // namespace etcdpp::inspect::log
