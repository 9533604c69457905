#include <etcdpp/archive/retention.h>

#include <algorithm>
#include <utility>

#include <etcdpp/base/temporary.h>

#include "number_file.h"

namespace etcdpp::archive {

bool Expiry::includes(const Item& item) const {
  const auto found = keep_from.find(key_of(item));
  return found != keep_from.end() && item.end.index < found->second;
}

base::Result<Expiry> plan_expiry(const Listing& listing, std::uint64_t cutoff) {
  Expiry expiry;
  if (cutoff <= listing.min_index) return expiry;
  for (const auto& [key, coverage] : listing.by_key)
    expiry.keep_from[key] = coverage.start_for(cutoff).value_or(cutoff);
  const auto survives = [&](const Listing::Snapshot& one) {
    return one.item.end.index == cutoff && !expiry.includes(one.item);
  };
  if (std::ranges::any_of(listing.snapshots, survives)) return expiry;
  return base::Error(std::make_error_code(std::errc::state_not_recoverable),
                     "the retention would leave no base snapshot at index " + std::to_string(cutoff))
      .with_next_step("Nothing was deleted. Please report this bug");
}

void Retention::load(const Timeline& timeline) {
  constexpr auto kMaxAge = static_cast<std::uint64_t>(base::Duration::max().count() / 2);
  timeline_ = timeline;
  first_seen_.clear();
  for (const auto& [cluster, id, index, age] : read_number_file(writer_.env, path_))
    if (cluster == timeline.cluster_id && id == timeline.id && age <= kMaxAge)
      first_seen_[index] = writer_.clock.now() - base::Duration(static_cast<std::int64_t>(age));
}

void Retention::observe(const Listing& listing) {
  if (period_ == base::Duration{}) return;
  if (timeline_ != listing.timeline) load(listing.timeline);
  std::map<std::uint64_t, base::Instant> listed;
  for (const wal::Moment& start : listing.all.starting_points()) {
    const auto known = first_seen_.find(start.index);
    listed[start.index] = known != first_seen_.end() ? known->second : writer_.clock.now();
  }
  first_seen_ = std::move(listed);
}

base::Result<> Retention::save() const {
  if (!timeline_) return {};
  base::Bytes bytes;
  for (const auto& [index, seen] : first_seen_) {
    const auto age = static_cast<std::uint64_t>((writer_.clock.now() - seen).count());
    bytes += encode_number_record({timeline_->cluster_id, timeline_->id, index, age});
  }
  ETCDPP_ASSIGN(base::TemporaryFile file, base::TemporaryFile::create(writer_.env, path_, ".tmp"));
  ETCDPP_TRY(file.file().write_at(0, bytes));
  return file.publish_over(path_);
}

base::Duration Retention::observed_age(std::uint64_t index) const {
  const auto found = first_seen_.find(index);
  return found != first_seen_.end() ? writer_.clock.now() - found->second : base::Duration{};
}

std::uint64_t Retention::cutoff(const Listing& listing) const {
  if (period_ == base::Duration{}) return 0;
  // Some stores round their times to seconds.
  const std::int64_t min_age = std::chrono::ceil<std::chrono::milliseconds>(period_).count() + 1000;
  std::uint64_t newest = 0;
  for (const auto& [item, stored_at] : listing.snapshots) {
    const bool by_member = writer_.clock.wall_milliseconds() - item.end.wall_milliseconds >= min_age;
    const bool by_store = stored_at && listing.store_time - *stored_at >= min_age;
    if ((by_member && by_store) || observed_age(item.end.index) >= period_) newest = std::max(newest, item.end.index);
  }
  return newest;
}

base::Duration Retention::until_next_expiry() const {
  base::Duration shortest = base::Duration::max();
  for (const auto& [index, seen] : first_seen_)
    if (const base::Duration age = writer_.clock.now() - seen; age < period_)
      shortest = std::min(shortest, period_ - age);
  return shortest;
}

}  // namespace etcdpp::archive
