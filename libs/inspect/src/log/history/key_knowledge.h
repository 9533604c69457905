#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <vector>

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
  /// The value that the key has if it exists.
  std::optional<base::Bytes> value;

  static KeyKnowledge absent();
  Answer exists() const { return version.most == 0 ? Answer::kNo : version.least > 0 ? Answer::kYes : Answer::kMaybe; }
  Answer satisfies(const Compare& compare) const;
  /// The knowledge after a put with this revision.
  KeyKnowledge after(const Put& put, Between revision) const;
  /// The knowledge if the key is either like this or like the other.
  KeyKnowledge or_else(const KeyKnowledge& other) const;
};

/// Whether leases exist, as far as that is known.
using LeaseKnowledge = std::map<std::uint64_t, bool>;

/// What a request does, as far as partial knowledge of the store tells.
struct Outlook {
  /// A put or deletion that includes the key.
  struct Step {
    /// It is empty for a deletion.
    std::optional<Put> put;
    /// The request surely comes to this step. A deletion still does nothing if the key is absent.
    bool reached = false;
    /// The number of writes of the request before this one, if it is known.
    std::optional<std::int64_t> sub;
  };

  Answer makes_revision = Answer::kNo;
  std::vector<Step> steps;
  /// Why the request is surely refused, or why it may be. Both may be null.
  const char* refused = nullptr;
  const char* doubt = nullptr;
};

/// Follows a request through its comparisons. `doubt` is null, or says why the request may be refused as a whole.
Outlook look_ahead(const EntryView& entry, base::BytesView key, const KeyKnowledge& known, const LeaseKnowledge& leases,
                   const char* doubt);

}  // namespace etcdpp::inspect::log
