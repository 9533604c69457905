#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::proto {

/// Builds the requests by which etcd's clients share a lock or hold an election, and reads their answers.
///
/// Each contender writes the key `name/<its lease in hexadecimal>`, attached to that lease. The key that was created
/// first holds the lock, or leads. Each other contender waits for the deletion of the key before its own. Go's package
/// `concurrency` does the same, so all who use these requests exclude its users too.
///
/// The services Lock and Election use this class, and so do `etcdppctl lock` and `elect`. It is pure.
class LockQueue {
 public:
  explicit LockQueue(std::string_view name);

  /// The key of a contender, and the revision that created it.
  struct Place {
    std::string key;
    std::int64_t revision = 0;
  };
  std::string key_of(std::int64_t lease) const;

  /// Creates the key of a lease unless it exists. Read the answer with joined().
  etcdserverpb::TxnRequest join(std::int64_t lease, std::string_view value) const;
  struct Joined {
    mvccpb::KeyValue own;  ///< If join() has created the key, this has only its name and its revisions.
    bool first = false;
  };
  Joined joined(std::int64_t lease, const etcdserverpb::TxnResponse& answer) const;

  /// Succeeds if the place still exists. Read the answer with ahead().
  etcdserverpb::TxnRequest look(const Place& place) const;
  /// The key just before the place, or null if the place is the first.
  static const mvccpb::KeyValue* ahead(const etcdserverpb::TxnResponse& look);
  /// The key of the place. Only withdraw() reads its value.
  static const mvccpb::KeyValue& own(const etcdserverpb::TxnResponse& look);
  /// Writes the key again, and then looks. Read the answer like that of look().
  etcdserverpb::TxnRequest rewrite(const Place& place, std::int64_t lease, std::string_view value) const;
  /// The same, but only if the last write of the key is still that of `written_at`. Without a value, the key keeps its
  /// own.
  etcdserverpb::TxnRequest rewrite_unchanged(const Place& place, std::int64_t written_at, std::int64_t lease,
                                             std::optional<std::string_view> value) const;
  /// Deletes the key if its last write is still that of `written_at`, and if the place `behind`, where given, still
  /// exists. If it fails, read the answer like that of look().
  etcdserverpb::TxnRequest withdraw(const Place& place, std::int64_t written_at,
                                    const std::optional<Place>& behind) const;

  /// Gives the place a new value, if it still exists.
  static etcdserverpb::TxnRequest proclaim(const Place& place, std::int64_t lease, std::string_view value);
  /// Deletes the place, if it still exists.
  static etcdserverpb::TxnRequest leave(const Place& place);

  /// Reads the first key.
  etcdserverpb::RangeRequest first() const;
  /// Watches all keys for writes after a revision.
  etcdserverpb::WatchCreateRequest arrivals(std::int64_t after) const;
  /// Watches one key for all changes, or for its deletion alone, after a revision.
  static etcdserverpb::WatchCreateRequest changes(std::string_view key, std::int64_t after);
  static etcdserverpb::WatchCreateRequest deletion(std::string_view key, std::int64_t after);

 private:
  std::string prefix_;
  std::string end_;
};

}  // namespace etcdpp::proto
