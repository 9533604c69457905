#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/result.h>
#include <etcdpp/lease/deadline_heap.h>
#include <etcdpp/lease/errc.h>
#include <etcdpp/lease/lease_row.h>

namespace etcdpp::lease {

/// The lessor writes its rows through this interface. The server connects it to the write buffer of the entry that is
/// being applied.
class LeaseRows {
 public:
  virtual ~LeaseRows() = default;
  virtual void put(base::BytesView key, base::BytesView value) = 0;
  virtual void erase(base::BytesView key) = 0;
};

struct LessorOptions {
  base::Duration heartbeat_interval = std::chrono::milliseconds(100);
  int election_ticks = 10;
  /// The feature gate LeaseCheckpoint: whether take_checkpoints() offers checkpoints. Committed ones are always applied.
  bool checkpoint = false;
  base::Duration checkpoint_interval = std::chrono::minutes(5);
  /// If a lease that was handed out as expired still exists after this time, its revocation may have failed, and it is
  /// handed out again. (In etcd this is the request timeout: 5 s plus two election timeouts.)
  base::Duration recheck_interval = std::chrono::seconds(7);
  /// If there are 1,000 leases or more, promote() lets at most this many expire per second.
  std::size_t spread_per_second = 750;
};

/// All leases of this member, and the keys that are attached to them.
///
/// It is a pure state machine that belongs to the apply loop. Committed entries call grant, revoke, attach, detach and
/// checkpoint. Client calls, ticks and changes of leadership arrive in the loop as messages, and call renew,
/// time_to_live, take_expired, take_checkpoints, promote and demote.
///
/// Threads: one owner.
/// Time: the caller passes it as an argument. A renewal needs a fresh reading of the monotonic clock, taken when the
/// renewal is handled and the leadership is confirmed. For expiry, an older reading is good enough.
/// Durability: grant(), revoke() and checkpoint() with `persist` update the lease's row (id, TTL, remaining TTL)
/// through LeaseRows. After a restart, the store attaches the keys again.
/// Errors: errc.h. A refused call changes nothing. The class follows etcd's server/lease, with two differences: a
/// renewal normally leaves the expiry heap unchanged, and revocations are not limited to 1,000 per second.
///
/// Only the *primary* has expiry times. This is the leader, once it has applied the first entry of its term. On all
/// other members, a lease lives until a log entry revokes it.
class Lessor {
 public:
  static constexpr std::int64_t kMaxTtlSeconds = 9'000'000'000;

  Lessor(const LessorOptions& options, LeaseRows& rows);
  Lessor(const Lessor&) = delete;
  Lessor& operator=(const Lessor&) = delete;
  ~Lessor();

  // --- Called by apply.

  /// Stores the lease and returns its TTL, which is at least the minimum. Errors: kNotFound for id 0, kTtlTooLarge,
  /// kAlreadyExists.
  base::Result<std::int64_t> grant(LeaseId id, std::int64_t ttl_seconds, base::Instant now);
  /// Removes the lease, its row and its attachments. Returns the attached keys in the order of their bytes. The caller
  /// deletes them from the store in one transaction of the same entry.
  base::Result<std::vector<base::Bytes>> revoke(LeaseId id);
  /// Detaches at most `most` keys from the lease and adds them to `keys`. Returns false when the lease has no keys
  /// left. The caller can thus take the keys of a large lease in slices before it calls revoke().
  bool take_keys(LeaseId id, std::size_t most, std::vector<base::Bytes>& keys);
  /// Attaches `key` to the lease, and detaches it from any other. For an unknown lease, it returns kNotFound and
  /// changes nothing; check with exists() before the put is written. Id 0 only detaches.
  base::Result<> attach(LeaseId id, base::BytesView key);
  /// Detaches `key` from its lease, if it has one.
  void detach(base::BytesView key);
  /// Stores the remaining TTL; 0 clears it. `persist` also writes the row; it depends on the cluster version or the feature gate.
  base::Result<> checkpoint(LeaseId id, std::int64_t remaining_ttl_seconds, bool persist, base::Instant now);
  /// Adds one row of the bucket to an empty lessor, at a start or from a snapshot. A TTL below this member's minimum is
  /// raised.
  base::Result<> restore_row(base::BytesView key, base::BytesView value);

  // --- Queries, which may be called from anywhere in the apply loop.

  bool exists(LeaseId id) const { return leases_.contains(id); }
  /// Returns 0 if the key has no lease.
  LeaseId lease_of(base::BytesView key) const;
  std::size_t size() const { return leases_.size(); }
  /// The size of the keys and values of all rows, without the few bytes of their checkpoints.
  std::uint64_t row_bytes() const { return row_bytes_; }
  std::size_t attached_keys() const { return items_.size(); }
  /// The attached keys in the order of their bytes. Empty for an unknown lease.
  std::vector<base::Bytes> keys(LeaseId id) const;
  /// All ids, ordered by the times at which the leases expire. Leases with equal times are in the order of their ids.
  std::vector<LeaseId> leases() const;

  // These functions build the lists of keys() and leases() in slices, so that the owner can do other work in between. A
  // list contains every item that exists during the whole walk. An item that is added or removed meanwhile may or may
  // not be listed. Sort the list when it is complete.

  std::size_t count_keys(LeaseId id) const;
  /// Adds at most `most` keys of the lease to `keys`, and returns false when there are no more. `left` is the number of
  /// keys that are still to be visited; begin with count_keys(). A key may occur twice.
  bool next_keys(LeaseId id, std::size_t& left, std::size_t most, std::vector<base::Bytes>& keys) const;
  struct Expiry {
    base::Instant time;
    LeaseId id;
    auto operator<=>(const Expiry&) const = default;
  };
  struct LeaseWalk {
    std::vector<Expiry> leases;
    std::size_t next_bucket = 0, buckets = 0;
  };
  /// Adds the leases in the next `most` buckets of the hash table to `walk`, and returns false when there are no more.
  bool next_leases(LeaseWalk& walk, std::size_t most) const;
  std::int64_t min_ttl_seconds() const { return min_ttl_seconds_; }

  struct TimeToLive {
    /// Whole seconds, rounded towards zero. It is negative if the lease has expired and is not revoked yet.
    std::int64_t ttl_seconds;
    std::int64_t granted_ttl_seconds;
  };
  /// Errors: kNotFound, and kNotPrimary, because only the primary knows the expiry times.
  base::Result<TimeToLive> time_to_live(LeaseId id, base::Instant now) const;

  // --- Only for the primary.

  bool primary() const { return primary_; }
  /// Makes this member the primary. Each lease expires at `now` plus `extend` (the election timeout) plus its checkpointed
  /// remaining TTL, or its whole TTL if it has no checkpoint. If too many would expire in the same second, they are spread out.
  void promote(base::Duration extend, base::Instant now);
  /// Forgets all expiry times.
  void demote();

  enum class Renewal {
    kRenewed,  ///< The lease has its whole TTL again, from `now`.
    kExpired,  ///< Too late. Answer TTL 0 when revoke() has removed the lease, or kNotPrimary after demote().
    /// The caller must read offered(), propose a checkpoint of 0, and wait until it is applied. It then calls renew()
    /// again, and passes the value that it read as `cleared`.
    kCheckpointFirst,
  };
  struct Renewed {
    Renewal outcome;
    std::int64_t ttl_seconds;
  };
  /// Renews a lease. Errors: kNotPrimary, kNotFound.
  ///
  /// If take_checkpoints() offered a checkpoint before the renewal and that checkpoint is applied afterwards, the next
  /// leader would use its outdated remaining TTL. So after an offer, the renewal needs a checkpoint of 0, which follows
  /// the offered one in the log. Once the checkpoint of 0 is applied, pass as `cleared` the value that offered() had
  /// before this checkpoint was proposed.
  ///
  /// If the renewal had to wait, `arrived` is the time when it reached this member; that time decides whether it came
  /// before the expiry. A lease that take_expired() has returned cannot be renewed, whatever `arrived` says.
  base::Result<Renewed> renew(LeaseId id, base::Instant now, std::uint64_t cleared = 0, std::optional<base::Instant> arrived = {});
  /// How many checkpoints take_checkpoints() has handed out.
  std::uint64_t offered() const { return offered_; }

  /// Returns up to `max` expired leases, for which the caller proposes a LeaseRevoke. A lease that still exists after
  /// recheck_interval is returned again. Leases for which `spared` returns true are not returned; they are looked at again
  /// after a heartbeat interval. Empty unless this member is the primary.
  std::vector<LeaseId> take_expired(base::Instant now, std::size_t max, const std::function<bool(LeaseId)>& spared = {});
  /// The earliest time at which take_expired() may return something. Empty if no lease has an expiry time.
  std::optional<base::Instant> next_expiry() const;

  struct Checkpoint {
    LeaseId id;
    std::int64_t remaining_ttl_seconds;
  };
  /// Returns up to `max` checkpoints that are due, for the caller to propose. Empty unless this member is the primary
  /// and checkpoints are enabled.
  std::vector<Checkpoint> take_checkpoints(base::Instant now, std::size_t max);

 private:
  struct KeyHash {
    using is_transparent = void;
    std::size_t operator()(base::BytesView key) const { return std::hash<base::BytesView>{}(key); }
  };
  /// The lease of a key, and the position of the key in the list of that lease, so that detaching needs no search.
  struct Attachment {
    LeaseId lease;
    std::uint32_t place;
  };
  using Items = std::unordered_map<base::Bytes, Attachment, KeyHash, std::equal_to<>>;
  struct Lease {
    std::int64_t ttl_seconds;
    std::int64_t remaining_ttl_seconds = 0;
    base::Instant expiry = base::Instant::max();
    /// The time of this lease's one valid entry in each heap. The entry in the expiry heap may be earlier than
    /// `expiry`.
    base::Instant heap_time = base::Instant::max();
    base::Instant checkpoint_time = base::Instant::max();
    /// The value of offered() at the last offer for this lease, which may not be applied yet. 0 if there was none.
    std::uint64_t offer = 0;
    /// take_expired() has returned this lease, so a revocation may be on its way.
    bool ending = false;
    /// The keys, as nodes of items_. Null if there are none.
    std::unique_ptr<std::vector<Items::value_type*>> keys;
  };
  using Leases = std::unordered_map<LeaseId, Lease>;

  void persist(LeaseId id, const Lease& lease);
  void set_expiry(LeaseId id, Lease& lease, base::Instant expiry);
  void schedule_checkpoint(LeaseId id, Lease& lease, base::Instant now);
  void unlink(Items::value_type& item);
  void drop_stale_entries();

  const LessorOptions options_;
  const std::int64_t min_ttl_seconds_;
  LeaseRows& rows_;
  Leases leases_;
  std::uint64_t row_bytes_ = 0;
  Items items_;
  bool primary_ = false;
  std::uint64_t offered_ = 0;
  DeadlineHeap expiry_heap_;
  DeadlineHeap checkpoint_heap_;
};

}  // namespace etcdpp::lease
