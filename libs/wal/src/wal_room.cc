// How a log goes on while its disk is full: it writes only into blocks that it has allocated before.
#include <etcdpp/base/no_space.h>
#include <etcdpp/wal/wal.h>

#include "page_writer.h"

namespace etcdpp::wal {

namespace {

// More than a frame adds to the data of an entry.
constexpr std::uint64_t kFrameOverhead = 96;
// For hard states, seals and markers. With them, a log that takes no more entries can still release its segments.
constexpr std::uint64_t kRoomForSmallRecords = 64U << 10;
constexpr std::uint64_t kGrowthOfSegment = 1U << 20;

}  // namespace

base::Result<bool> Wal::make_room(std::span<const raft::Entry> entries) {
  if (poisoned_) return base::Error(Errc::kPoisoned, directory_);
  if (!options_.outlasts_full_disk) return true;
  std::uint64_t bytes = kRoomForSmallRecords;
  for (const raft::Entry& entry : entries) bytes += kFrameOverhead + entry.data.size();
  base::File& tail = *held_.back().file;
  if (allocated_ == 0) {
    ETCDPP_ASSIGN(allocated_, tail.size());
  }

  if (const std::uint64_t end = writer_->offset() + bytes; end > allocated_) {
    const base::Result<> grown = tail.allocate(end + kGrowthOfSegment);
    if (!grown && !base::is_no_space(grown.error())) return guard(grown).error();
    if (!grown) {
      if (bytes + kRoomForSmallRecords > options_.segment_size) return false;
      ETCDPP_ASSIGN(const bool is_cut, cut_if_room());
      return is_cut ? make_room(entries) : false;
    }
    allocated_ = end + kGrowthOfSegment;
  }
  room_in_segment_.store(allocated_ - writer_->offset() - bytes, std::memory_order_relaxed);
  return true;
}

base::Result<bool> Wal::cut_if_room() {
  if (preallocator_->lacks_space()) return false;
  // The segment after the next may lack space at once. The room of this one must not count then.
  const std::uint64_t room = room_in_segment_.exchange(options_.segment_size);
  auto prepared = preallocator_->take();
  if (!prepared && base::is_no_space(prepared.error())) {
    room_in_segment_ = room;
    return false;
  }
  if (!prepared) return guard(prepared.error()).error();
  ETCDPP_TRY(guard(end_segment()));
  ETCDPP_TRY(guard(begin_segment(*std::move(prepared))));
  return true;
}

base::Result<> Wal::commit_up_to(std::uint64_t index) {
  if (last_state_.commit >= index) return {};
  return append({last_state_.term, last_state_.vote, index}, {});
}

}  // namespace etcdpp::wal
