#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/mvcc/commit_observer.h>

namespace etcdpp::mvcc {

/// One change for watchers. It points into the RevisionEvents that contains it.
struct Event {
  base::BytesView key;
  /// The encoded mvccpb.Event without prev_kv. It is the same in the responses to all watchers.
  base::BytesView encoded;
  bool tombstone;
  /// Whether this put created the key. It then has no previous value.
  bool creates;
};

/// All events of one main revision. They are encoded once, never change, and are shared by all who send or keep them.
///
/// It is one allocation with a reference count. Threads: copies may be in any thread.
class RevisionEvents {
 public:
  RevisionEvents() = default;

  explicit operator bool() const { return !block_.empty(); }
  std::int64_t revision() const { return head().revision; }
  std::size_t size() const { return head().count; }
  Event operator[](std::size_t i) const;
  /// The memory that it takes.
  std::size_t memory_bytes() const { return block_.size(); }
  /// The memory to which the events point. Keep a copy of this reference to keep an Event valid.
  const base::SharedBytes& memory() const { return block_; }

 private:
  friend class RevisionEventsBuilder;
  struct Place {
    std::uint32_t encoded_at, encoded_size, key_at, key_size;
    bool tombstone, creates;
  };
  struct Head {
    std::int64_t revision;
    std::size_t count;
  };
  const Head& head() const { return *reinterpret_cast<const Head*>(block_.data()); }
  const Place* places() const { return reinterpret_cast<const Place*>(block_.data() + sizeof(Head)); }
  const char* data() const { return reinterpret_cast<const char*>(places() + size()); }

  base::SharedBytes block_;  // the header, the positions of the events, and their bytes
};

/// Collects the changes of one revision, in the order of their sub revisions.
class RevisionEventsBuilder {
 public:
  /// `key_value` is the encoded mvccpb.KeyValue of the event. Its first field is the key.
  void add(base::BytesView key, base::BytesView key_value, bool tombstone, bool creates);
  void reserve(std::size_t events, std::size_t bytes) {
    places_.reserve(events);
    bytes_.reserve(bytes);
  }
  bool empty() const { return places_.empty(); }
  /// The size of the events so far.
  std::size_t bytes() const { return bytes_.size(); }
  /// Returns the events with this revision, and clears the builder. Returns null if a revision has more than 4 GiB of
  /// events, because no client could receive them.
  RevisionEvents take(std::int64_t revision);

 private:
  std::vector<RevisionEvents::Place> places_;
  base::Bytes bytes_;
};

}  // namespace etcdpp::mvcc
