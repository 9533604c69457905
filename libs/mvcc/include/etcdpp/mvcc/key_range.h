#pragma once

#include <etcdpp/base/bytes.h>

namespace etcdpp::mvcc {

/// The keys that a request names: a single key, an interval, or all keys from a given key on. It does not copy the keys.
///
/// The API expresses this by (key, range_end). An empty range_end stands for the single key, and "\0" for every key
/// from `key` on. Anything else is the end of a half-open interval, which is empty if range_end ≤ key.
class KeyRange {
 public:
  /// Makes the range from the fields of a request.
  static KeyRange of(base::BytesView key, base::BytesView range_end) {
    if (range_end.empty()) return single(key);
    if (range_end.size() == 1 && range_end[0] == '\0') return from(key);
    return interval(key, range_end);
  }
  static KeyRange single(base::BytesView key) { return {Kind::kSingle, key, {}}; }
  static KeyRange interval(base::BytesView begin, base::BytesView end) { return {Kind::kInterval, begin, end}; }
  static KeyRange from(base::BytesView begin) { return {Kind::kFrom, begin, {}}; }
  static KeyRange all() { return from({}); }

  bool is_single() const { return kind_ == Kind::kSingle; }
  base::BytesView begin() const { return begin_; }
  /// Has a meaning only for intervals.
  base::BytesView end() const { return end_; }
  bool has_end() const { return kind_ == Kind::kInterval; }

  /// Whether `key` is beyond the end of the range. `key` must be ≥ begin().
  bool ends_before(base::BytesView key) const {
    switch (kind_) {
      case Kind::kSingle:
        return key != begin_;
      case Kind::kInterval:
        return key >= end_;
      case Kind::kFrom:
        return false;
    }
    return true;
  }
  bool contains(base::BytesView key) const { return key >= begin_ && !ends_before(key); }

  /// The part of this range from `begin` on. A single key stays a single key.
  KeyRange starting_at(base::BytesView begin) const { return {kind_, begin, end_}; }

 private:
  enum class Kind : unsigned char { kSingle, kInterval, kFrom };
  KeyRange(Kind kind, base::BytesView begin, base::BytesView end) : kind_(kind), begin_(begin), end_(end) {}

  Kind kind_;
  base::BytesView begin_;
  base::BytesView end_;
};

}  // namespace etcdpp::mvcc
