#include <etcdpp/scrub/scrubber.h>

#include <algorithm>
#include <exception>
#include <utility>

#include <etcdpp/backend/errc.h>
#include <etcdpp/backend/live_verification.h>
#include <etcdpp/base/storage_fault.h>
#include <etcdpp/wal/errc.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/live_verification.h>
#include <etcdpp/wal/segment_stream.h>

#include "device_file.h"

namespace etcdpp::scrub {

namespace {

using namespace std::chrono_literals;

/// The scrub is active for at most a twentieth of the time, and less if the interval is long.
constexpr int kSleepPerWork = 19;
constexpr int kSleepsPerInterval = 10'000;
constexpr base::Duration kMaxSleep = 500ms;
/// Limits the extra pauses, so that a WAL whose fsync is always slow cannot stop the scrub.
constexpr int kMaxYields = 4;
constexpr base::Duration kBeforeSecondRead = 100ms;
/// A network disk may fail all reads during a path failover.
constexpr base::Duration kAfterIoError = 1min;
constexpr base::Duration kAfterFailure = 10s;
/// The wall clock may jump, or the machine may sleep, so a long wait looks at the clock again.
constexpr base::Duration kMaxWait = 1min;

bool is_damage(const base::Error& error) {
  return base::is_corrupt_or_unreadable(error) || base::storage_fault(error) == base::StorageFault::kMissing;
}

}  // namespace

Scrubber::Scrubber(Ports ports)
    : ports_(std::move(ports)),
      bookmark_(read_bookmark(ports_.env, ports_.data_dir)),
      finished_milliseconds_(std::max<std::int64_t>(bookmark_.finished_milliseconds, 0)) {}

Scrubber::Stats Scrubber::stats() const {
  const std::int64_t age = ports_.clock.wall_milliseconds() - finished_milliseconds_;
  return {std::chrono::milliseconds(std::max<std::int64_t>(age, 0)), passes_, read_bytes_, findings_, damaged_};
}

void Scrubber::run() {
  while (await_next_pass()) {
    const base::Result<> passed = finish_pass();
    if (passed) continue;
    if (passed.error().code == std::errc::operation_canceled) return;
    // kReplaced is expected while a defragmentation or a snapshot swaps the database file.
    if (passed.error().code != backend::Errc::kReplaced)
      ports_.logger.warn("the scrub was interrupted by an error, and will retry",
                         {{"error", passed.error().message()}});
    if (!sleep(std::min(kAfterFailure, ports_.interval))) return;
  }
}

base::Result<> Scrubber::await_next_pass() {
  for (;;) {
    // A time in the future would put the pass off again at each start.
    if (finished_milliseconds_ > ports_.clock.wall_milliseconds()) {
      finished_milliseconds_ = ports_.clock.wall_milliseconds();
      save_bookmark();
    }
    const base::Duration left = ports_.interval - stats().age;
    ETCDPP_TRY(sleep(std::clamp(left, base::Duration{}, kMaxWait)));
    if (left <= base::Duration{}) return {};
  }
}

base::Result<> Scrubber::finish_pass() try {
  if (!bookmark_.segment) ETCDPP_TRY(scrub_database());
  ETCDPP_TRY(scrub_log());
  const std::uint64_t found = findings_ - std::exchange(findings_before_pass_, findings_.load());
  bookmark_ = {};
  finished_milliseconds_ = ports_.clock.wall_milliseconds();
  save_bookmark();
  damaged_ = found != 0;
  if (found == 0 && ports_.on_clean_pass) ports_.on_clean_pass();
  ++passes_;
  ports_.logger.info("scrub finished", {{"findings", found}});
  return {};
} catch (const std::exception& error) {
  // The standard library throws if memory runs out. That must not end the member.
  return base::Error(std::make_error_code(std::errc::not_enough_memory), error.what());
}

template <typename Read>
auto Scrubber::confirmed(Part part, const Read& read) -> decltype(read()) {
  auto first = read();
  if (first || !is_damage(first.error())) return first;
  const bool may_be_outage = base::storage_fault(first.error()) == base::StorageFault::kUnreadable;
  ETCDPP_TRY(sleep(may_be_outage ? std::min(kAfterIoError, ports_.interval) : kBeforeSecondRead));
  auto second = read();
  if (second || !is_damage(second.error())) return second;
  damaged_ = true;
  ++findings_;
  ports_.logger.error("the scrub has found damage",
                      {{"part", part == Part::kLog ? "log" : "database"}, {"error", second.error().message()}});
  ports_.on_finding(part, second.error());
  return {};
}

base::Result<> Scrubber::scrub_database() {
  // A read transaction must be short, so there is no pause within a slice.
  const auto open = [this](const std::string& path) {
    return open_device_file(path, [this](std::size_t bytes) -> base::Result<> {
      read_bytes_ += bytes;
      return {};
    });
  };
  const auto verify = [&] {
    return backend::verify_slice(*ports_.database(), bookmark_.place, ports_.slice_bytes, open);
  };
  while (!bookmark_.segment) {
    ETCDPP_ASSIGN(const auto next, confirmed(Part::kDatabase, verify));
    bookmark_.place = next.value_or(backend::PageReader::Place{});
    if (!next) bookmark_.segment = 0;
    save_bookmark();
    ETCDPP_TRY(throttle());
  }
  return {};
}

base::Result<> Scrubber::scrub_log() {
  for (;;) {
    ETCDPP_ASSIGN(const auto next, confirmed(Part::kLog, [this] { return verify_next_segment(); }));
    if (!next) return {};
    bookmark_.segment = next;
    save_bookmark();
  }
}

base::Result<std::optional<std::uint64_t>> Scrubber::verify_next_segment() {
  ETCDPP_ASSIGN(const auto segments, wal::segments_in(ports_.env, ports_.wal_dir));
  const auto needed = std::clamp<std::size_t>(ports_.needed_segments(), 1, segments.size());
  const auto segment = std::find_if(segments.end() - static_cast<std::ptrdiff_t>(needed), segments.end() - 1,
                                    [this](wal::SegmentId id) { return id.sequence >= *bookmark_.segment; });
  const auto open = [this](wal::SegmentId id) {
    auto file = open_device_file(ports_.wal_dir + "/" + wal::segment_name(id), [this](std::size_t bytes) {
      read_bytes_ += bytes;
      return read_bytes_ - bytes_at_last_sleep_ < ports_.slice_bytes ? base::Result<>() : throttle();
    });
    // It has been purged since the listing.
    if (!file && file.error().code == std::errc::no_such_file_or_directory)
      file.error().code = std::make_error_code(std::errc::resource_unavailable_try_again);
    return file;
  };
  ETCDPP_ASSIGN(auto file, open(*segment));
  const auto next = segment + 1;
  if (next == segments.end()) {
    ETCDPP_TRY(wal::verify_newest_segment(std::move(file)));
    return std::optional<std::uint64_t>();
  }
  if (next->sequence != segment->sequence + 1)
    return base::Error(wal::Errc::kSegmentMissing, ports_.wal_dir + ": after " + wal::segment_name(*segment));
  ETCDPP_ASSIGN(auto next_file, open(*next));
  ETCDPP_TRY(wal::verify_followed_segment(std::move(file), std::move(next_file)));
  return std::optional(next->sequence);
}

base::Result<> Scrubber::throttle() {
  bytes_at_last_sleep_ = read_bytes_;
  const base::Duration worked = ports_.clock.now() - awake_since_;
  const base::Duration time =
      std::min(std::max(kSleepPerWork * worked, ports_.interval / kSleepsPerInterval), kMaxSleep);
  ETCDPP_TRY(sleep(time));
  for (int yields = 0; yields < kMaxYields && ports_.log_is_slow(); ++yields) ETCDPP_TRY(sleep(time));
  return {};
}

base::Result<> Scrubber::sleep(base::Duration time) {
  if (!ports_.rest(time)) return base::Error(std::make_error_code(std::errc::operation_canceled));
  awake_since_ = ports_.clock.now();
  return {};
}

void Scrubber::save_bookmark() {
  bookmark_.finished_milliseconds = finished_milliseconds_;
  // On a full disk, the scrub goes on without it.
  static_cast<void>(write_bookmark(ports_.env, ports_.data_dir, bookmark_));
}

}  // namespace etcdpp::scrub
