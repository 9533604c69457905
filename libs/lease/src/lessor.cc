// How leases expire. Each lease of a primary has one valid entry in the expiry heap. Its time is never later than the
// expiry of the lease.
//
// A renewal changes only `expiry`. When the old time comes, the entry is put back with the new time. So a renewal does
// not touch the heap, and a lease that is renewed n times within its TTL passes through the heap once. If the expiry
// becomes earlier, as after a renewal of a lease that promote() had extended, the lease gets a new entry. The old one
// is then out of date, because its time is not the heap_time of the lease. Such entries are dropped when their time
// comes, or all at once if there are more of them than leases.
#include <etcdpp/lease/lessor.h>

#include <algorithm>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/varint.h>

namespace etcdpp::lease {

namespace {

using base::Duration;
using base::Instant;
using std::chrono::seconds;

constexpr Instant kForever = Instant::max();
/// From this number of leases on, promote() spreads those that would expire in the same second.
constexpr std::size_t kSpreadFrom = 1000;
constexpr std::size_t kStaleSlack = 1024;

/// The minimum TTL: one and a half election timeouts, in whole seconds.
std::int64_t min_ttl(const LessorOptions& options) {
  const Duration shortest = (3 * options.election_ticks / 2) * options.heartbeat_interval;
  return std::chrono::ceil<seconds>(shortest).count();
}

/// `now` + `by`, or never. A TTL can be 285 years, which is just within the range of the monotonic clock.
Instant later(Instant now, std::int64_t ttl_seconds, Duration extend = Duration::zero()) {
  const auto room = std::chrono::floor<seconds>(kForever - now - extend).count();
  return ttl_seconds > room ? kForever - Duration(1) : now + extend + seconds(ttl_seconds);
}

/// The key, and two fields with a tag each.
std::uint64_t row_size(LeaseId id, std::int64_t ttl_seconds) {
  return sizeof id + 2 + base::varint_size(static_cast<std::uint64_t>(id)) + base::varint_size(static_cast<std::uint64_t>(ttl_seconds));
}

}  // namespace

Lessor::Lessor(const LessorOptions& options, LeaseRows& rows)
    : options_(options), min_ttl_seconds_(min_ttl(options)), rows_(rows) {}

Lessor::~Lessor() = default;

void Lessor::persist(LeaseId id, const Lease& lease) {
  rows_.put(encode_lease_key(id), encode_lease_row({id, lease.ttl_seconds, lease.remaining_ttl_seconds}));
}

void Lessor::set_expiry(LeaseId id, Lease& lease, Instant expiry) {
  lease.expiry = expiry;
  if (lease.heap_time <= expiry) return;
  lease.heap_time = expiry;
  expiry_heap_.push(expiry, id);
  drop_stale_entries();
}

void Lessor::schedule_checkpoint(LeaseId id, Lease& lease, Instant now) {
  if (!options_.checkpoint || !primary_) return;
  const std::int64_t left = lease.remaining_ttl_seconds > 0 ? lease.remaining_ttl_seconds : lease.ttl_seconds;
  if (seconds(left) <= options_.checkpoint_interval) return;
  lease.checkpoint_time = now + options_.checkpoint_interval;
  checkpoint_heap_.push(lease.checkpoint_time, id);
  drop_stale_entries();
}

void Lessor::drop_stale_entries() {
  const std::size_t most = 2 * leases_.size() + kStaleSlack;
  if (expiry_heap_.size() > most) {
    expiry_heap_.erase_if([&](const DeadlineHeap::Entry& entry) {
      const auto it = leases_.find(entry.id);
      return it == leases_.end() || it->second.heap_time != entry.time;
    });
  }
  if (checkpoint_heap_.size() > most) {
    checkpoint_heap_.erase_if([&](const DeadlineHeap::Entry& entry) {
      const auto it = leases_.find(entry.id);
      return it == leases_.end() || it->second.checkpoint_time != entry.time;
    });
  }
}

base::Result<std::int64_t> Lessor::grant(LeaseId id, std::int64_t ttl_seconds, Instant now) {
  if (id == 0) return base::Error(Errc::kNotFound);
  if (ttl_seconds > kMaxTtlSeconds) return base::Error(Errc::kTtlTooLarge);
  const auto [it, added] = leases_.try_emplace(id);
  if (!added) return base::Error(Errc::kAlreadyExists);
  Lease& lease = it->second;
  lease.ttl_seconds = std::max(ttl_seconds, min_ttl_seconds_);
  row_bytes_ += row_size(id, lease.ttl_seconds);
  persist(id, lease);
  if (primary_) {
    set_expiry(id, lease, later(now, lease.ttl_seconds));
    schedule_checkpoint(id, lease, now);
  }
  return lease.ttl_seconds;
}

base::Result<std::vector<base::Bytes>> Lessor::revoke(LeaseId id) {
  const auto it = leases_.find(id);
  if (it == leases_.end()) return base::Error(Errc::kNotFound);
  std::vector<base::Bytes> attached;
  if (it->second.keys) {
    attached.reserve(it->second.keys->size());
    // The nodes are erased one by one. Each is found by its own key, which must exist until the call returns.
    for (Items::value_type* item : *it->second.keys) {
      attached.push_back(item->first);
      items_.erase(attached.back());
    }
    std::sort(attached.begin(), attached.end());
  }
  row_bytes_ -= row_size(id, it->second.ttl_seconds);
  leases_.erase(it);
  rows_.erase(encode_lease_key(id));
  return attached;
}

bool Lessor::take_keys(LeaseId id, std::size_t most, std::vector<base::Bytes>& keys) {
  const auto it = leases_.find(id);
  if (it == leases_.end() || !it->second.keys) return false;
  auto& attached = *it->second.keys;
  for (std::size_t n = std::min(most, attached.size()); n > 0; --n) {
    keys.push_back(attached.back()->first);
    items_.erase(keys.back());
    attached.pop_back();
  }
  if (!attached.empty()) return true;
  it->second.keys.reset();
  return false;
}

void Lessor::unlink(Items::value_type& item) {
  const auto it = leases_.find(item.second.lease);
  ETCDPP_ASSERT(it != leases_.end() && it->second.keys, "a key hangs on a lease that is gone");
  auto& keys = *it->second.keys;
  keys[item.second.place] = keys.back();
  keys[item.second.place]->second.place = item.second.place;
  keys.pop_back();
  if (keys.empty()) it->second.keys.reset();
}

base::Result<> Lessor::attach(LeaseId id, base::BytesView key) {
  if (id == 0) {
    detach(key);
    return {};
  }
  const auto lease = leases_.find(id);
  if (lease == leases_.end()) return base::Error(Errc::kNotFound);
  auto item = items_.find(key);
  if (item == items_.end()) {
    item = items_.emplace(base::Bytes(key), Attachment{}).first;
  } else {
    if (item->second.lease == id) return {};
    unlink(*item);
  }
  auto& keys = lease->second.keys;
  if (!keys) keys = std::make_unique<std::vector<Items::value_type*>>();
  item->second = {id, static_cast<std::uint32_t>(keys->size())};
  keys->push_back(&*item);
  return {};
}

void Lessor::detach(base::BytesView key) {
  const auto item = items_.find(key);
  if (item == items_.end()) return;
  unlink(*item);
  items_.erase(item);
}

base::Result<> Lessor::checkpoint(LeaseId id, std::int64_t remaining_ttl_seconds, bool persist_row, Instant now) {
  const auto it = leases_.find(id);
  if (it == leases_.end()) return base::Error(Errc::kNotFound);
  it->second.remaining_ttl_seconds = std::clamp<std::int64_t>(remaining_ttl_seconds, 0, kMaxTtlSeconds);
  if (persist_row) persist(id, it->second);
  schedule_checkpoint(id, it->second, now);
  return {};
}

base::Result<> Lessor::restore_row(base::BytesView key, base::BytesView value) {
  ETCDPP_ASSIGN(const LeaseRow row, decode_lease_row(key, value));
  Lease& lease = leases_[row.id];
  lease.ttl_seconds = std::clamp(row.ttl_seconds, min_ttl_seconds_, kMaxTtlSeconds);
  row_bytes_ += row_size(row.id, lease.ttl_seconds);
  lease.remaining_ttl_seconds = std::clamp<std::int64_t>(row.remaining_ttl_seconds, 0, kMaxTtlSeconds);
  return {};
}

LeaseId Lessor::lease_of(base::BytesView key) const {
  const auto item = items_.find(key);
  return item == items_.end() ? 0 : item->second.lease;
}

std::vector<base::Bytes> Lessor::keys(LeaseId id) const {
  std::vector<base::Bytes> attached;
  std::size_t left = count_keys(id);
  next_keys(id, left, left, attached);
  std::sort(attached.begin(), attached.end());
  return attached;
}

std::size_t Lessor::count_keys(LeaseId id) const {
  const auto it = leases_.find(id);
  return it == leases_.end() || !it->second.keys ? 0 : it->second.keys->size();
}

// The walk goes from the last key to the first. A new key comes last, and the last key takes the place of one that is
// detached, so no key moves to where the walk has been without having been seen.
bool Lessor::next_keys(LeaseId id, std::size_t& left, std::size_t most, std::vector<base::Bytes>& keys) const {
  left = std::min(left, count_keys(id));
  if (left == 0) return false;
  const auto& attached = *leases_.find(id)->second.keys;
  for (const std::size_t end = left - std::min(left, most); left > end; --left) keys.push_back(attached[left - 1]->first);
  return left > 0;
}

std::vector<LeaseId> Lessor::leases() const {
  LeaseWalk walk;
  next_leases(walk, leases_.bucket_count());
  std::sort(walk.leases.begin(), walk.leases.end());
  std::vector<LeaseId> ids;
  ids.reserve(walk.leases.size());
  for (const Expiry& expiry : walk.leases) ids.push_back(expiry.id);
  return ids;
}

bool Lessor::next_leases(LeaseWalk& walk, std::size_t most) const {
  // A table that has grown has its leases in other buckets: the walk begins again. That is rare, since it doubles.
  if (walk.buckets != leases_.bucket_count()) {
    walk = {.leases = {}, .next_bucket = 0, .buckets = leases_.bucket_count()};
    walk.leases.reserve(leases_.size());
  }
  const std::size_t end = std::min(walk.buckets, walk.next_bucket + most);
  for (; walk.next_bucket < end; ++walk.next_bucket)
    for (auto lease = leases_.begin(walk.next_bucket); lease != leases_.end(walk.next_bucket); ++lease)
      walk.leases.push_back({lease->second.expiry, lease->first});
  return walk.next_bucket < walk.buckets;
}

base::Result<Lessor::TimeToLive> Lessor::time_to_live(LeaseId id, Instant now) const {
  const auto it = leases_.find(id);
  if (it == leases_.end()) return base::Error(Errc::kNotFound);
  if (!primary_) return base::Error(Errc::kNotPrimary);
  return TimeToLive{std::chrono::duration_cast<seconds>(it->second.expiry - now).count(), it->second.ttl_seconds};
}

void Lessor::promote(Duration extend, Instant now) {
  primary_ = true;
  expiry_heap_.clear();
  checkpoint_heap_.clear();
  std::vector<std::pair<Instant, LeaseId>> order;
  order.reserve(leases_.size());
  for (auto& [id, lease] : leases_) {
    const std::int64_t left = lease.remaining_ttl_seconds > 0 ? lease.remaining_ttl_seconds : lease.ttl_seconds;
    order.emplace_back(later(now, left, extend), id);
  }
  std::sort(order.begin(), order.end());
  // Many leases may have expired while there was no leader. They must not all be revoked at once, so each second gets a
  // limited number.
  const bool spread = order.size() >= kSpreadFrom;
  Instant window = order.empty() ? now : order.front().first;
  std::size_t in_window = 0;
  for (auto& [expiry, id] : order) {
    if (spread) {
      if (expiry >= window + seconds(1)) {
        window = expiry;
        in_window = 0;
      } else if (in_window == options_.spread_per_second) {
        window += seconds(1);
        in_window = 0;
      }
      expiry = std::max(expiry, window);
      ++in_window;
    }
    Lease& lease = leases_.find(id)->second;
    lease.heap_time = kForever;
    // A checkpoint that an earlier leader offered is either in the log before the first entry of this leader, or it is
    // lost.
    lease.offer = 0;
    lease.ending = false;
    set_expiry(id, lease, expiry);
    schedule_checkpoint(id, lease, now);
  }
}

void Lessor::demote() {
  primary_ = false;
  expiry_heap_.clear();
  checkpoint_heap_.clear();
  for (auto& [id, lease] : leases_) lease.expiry = lease.heap_time = lease.checkpoint_time = kForever;
}

base::Result<Lessor::Renewed> Lessor::renew(LeaseId id, Instant now, std::uint64_t cleared, std::optional<Instant> arrived) {
  if (!primary_) return base::Error(Errc::kNotPrimary);
  const auto it = leases_.find(id);
  if (it == leases_.end()) return base::Error(Errc::kNotFound);
  Lease& lease = it->second;
  if (lease.ending || lease.expiry <= arrived.value_or(now)) return Renewed{Renewal::kExpired, 0};
  // Every member must forget the checkpoint, also one that offers none itself. Otherwise the next leader would count
  // from it, and end the lease too early.
  if (lease.remaining_ttl_seconds > 0 || lease.offer > cleared) return Renewed{Renewal::kCheckpointFirst, 0};
  lease.offer = 0;
  set_expiry(id, lease, later(now, lease.ttl_seconds));
  return Renewed{Renewal::kRenewed, lease.ttl_seconds};
}

std::vector<LeaseId> Lessor::take_expired(Instant now, std::size_t max, const std::function<bool(LeaseId)>& spared) {
  std::vector<LeaseId> expired;
  std::vector<DeadlineHeap::Entry> later;
  while (!expiry_heap_.empty() && expiry_heap_.top().time <= now && expired.size() < max) {
    const auto [time, id] = expiry_heap_.top();
    expiry_heap_.pop();
    const auto it = leases_.find(id);
    if (it == leases_.end() || it->second.heap_time != time) continue;
    Lease& lease = it->second;
    if (lease.expiry <= now && !lease.ending && spared && spared(id)) {
      lease.heap_time = now + options_.heartbeat_interval;
      later.push_back({lease.heap_time, id});
      continue;
    }
    if (lease.expiry <= now) {
      lease.ending = true;
      expired.push_back(id);
    }
    // If the lease was renewed meanwhile, the entry gets its new time. If it was handed out, it is handed out again
    // later, in case its revocation fails.
    lease.heap_time = lease.expiry <= now ? now + options_.recheck_interval : lease.expiry;
    expiry_heap_.push(lease.heap_time, id);
  }
  for (const auto& [time, id] : later) expiry_heap_.push(time, id);
  return expired;
}

std::optional<Instant> Lessor::next_expiry() const {
  if (expiry_heap_.empty()) return std::nullopt;
  return expiry_heap_.top().time;
}

std::vector<Lessor::Checkpoint> Lessor::take_checkpoints(Instant now, std::size_t max) {
  std::vector<Checkpoint> due;
  while (!checkpoint_heap_.empty() && checkpoint_heap_.top().time <= now && due.size() < max) {
    const auto [time, id] = checkpoint_heap_.top();
    checkpoint_heap_.pop();
    const auto it = leases_.find(id);
    if (it == leases_.end() || it->second.checkpoint_time != time) continue;
    Lease& lease = it->second;
    lease.checkpoint_time = kForever;
    if (lease.expiry <= now) continue;
    const std::int64_t left = std::chrono::ceil<seconds>(lease.expiry - now).count();
    if (left < lease.ttl_seconds) {
      due.push_back({id, left});  // applied, it schedules the next
      lease.offer = ++offered_;
      continue;
    }
    schedule_checkpoint(id, lease, now);  // renewed just now: nothing to say yet
  }
  return due;
}

}  // namespace etcdpp::lease
