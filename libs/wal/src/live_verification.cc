#include <etcdpp/wal/live_verification.h>

#include <algorithm>
#include <utility>
#include <vector>

#include <etcdpp/wal/errc.h>

#include "log_reader.h"

namespace etcdpp::wal {

namespace {

/// The position up to which frames must exist. The first frame was synced before the segment got its name.
base::Result<std::uint64_t> proven_end(base::File& segment) {
  ETCDPP_ASSIGN(const std::uint64_t size, segment.size());
  // Within the first sector, the second seal stands in for a damaged first one.
  ETCDPP_ASSIGN(auto proof, find_damage(SegmentBytes::of(segment, size), kSectorSize));
  if (!proof) {
    ETCDPP_ASSIGN(proof, find_damage(SegmentBytes::of(segment, std::min<std::uint64_t>(size, kSectorSize)), 0));
  }
  return proof ? proof->synced_to : kLengthWordSize;
}

/// Reads records until `enough` says so. The log must not end before.
template <typename Enough>
base::Result<> read_until(const std::vector<OpenSegment>& segments, const Enough& enough) {
  LogReader reader(segments, LogReader::Last::kFollowed);
  for (LogReader::Item item;;) {
    ETCDPP_ASSIGN(const bool there, reader.next(item));
    if (!there) return base::Error(Errc::kLogEndsEarly, "synced records are missing " + reader.position());
    if (enough(item, reader.last_valid_offset())) return {};
  }
}

}  // namespace

base::Result<> verify_followed_segment(std::unique_ptr<base::File> segment, std::unique_ptr<base::File> next) {
  std::vector<OpenSegment> segments(2);
  segments.front().file = std::move(segment);
  segments.back().file = std::move(next);
  bool has_records = false;
  ETCDPP_TRY(read_until(segments, [&](const LogReader::Item& item, std::uint64_t /*end*/) {
    has_records = has_records || item.segment == &segments.front();
    return item.segment == &segments.back();
  }));
  if (!has_records) return base::Error(Errc::kBadRecord, segments.front().file->path() + " has no records");
  return {};
}

base::Result<> verify_newest_segment(std::unique_ptr<base::File> segment) {
  ETCDPP_ASSIGN(const std::uint64_t proven, proven_end(*segment));
  std::vector<OpenSegment> segments(1);
  segments.front().file = std::move(segment);
  return read_until(segments, [proven](const LogReader::Item& /*item*/, std::uint64_t end) { return end >= proven; });
}

}  // namespace etcdpp::wal
