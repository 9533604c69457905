#include <etcdpp/member/disk/space_reclaimer.h>

#include <algorithm>
#include <limits>

namespace etcdpp::server {

namespace {

constexpr base::Duration kLookAtDisks = std::chrono::seconds(1);
/// While something does not fit, each moment may count.
constexpr base::Duration kLookInNeed = std::chrono::milliseconds(100);
/// A disk with less free space is full. It then needs twice as much to count as having room.
constexpr std::uint64_t kMinFreeSpace = 1U << 20;

void note_free_space(std::atomic<bool>& full, std::uint64_t free) {
  full = free < (full ? 2 * kMinFreeSpace : kMinFreeSpace);
}

}  // namespace

base::Duration SpaceReclaimer::step(std::size_t unarchived) {
  wal::Preallocator& next_segment = ports_.log.log().preallocator();
  const std::string log_directory = ports_.config.effective_wal_dir();
  next_segment.step();
  const bool in_need = next_segment.lacks_space() || !ports_.database_grows();
  if (in_need) {
    if (next_segment.lacks_space() && ports_.config.max_wals != 0) wal_has_priority_ = true;
    const bool freed = give_up_segments(unarchived);
    // An attempt that fails takes all the free space for a moment, so it is made only if there is hope.
    if (freed || free_space(log_directory) >= next_segment.segment_size()) next_segment.try_again();
  }
  // A segment that ended early has freed a little, which its successor needs besides the room of the old one.
  wal_has_priority_ = next_segment.lacks_space() && ports_.config.max_wals != 0 && ports_.log.locked_segments() > 1;
  note_free_space(wal_disk_full_, free_space(log_directory));
  note_free_space(data_disk_full_, free_space(ports_.config.effective_data_dir()));
  return in_need ? kLookInNeed : kLookAtDisks;
}

bool SpaceReclaimer::give_up_segments(std::size_t unarchived) {
  if (ports_.config.max_wals == 0) return false;
  const std::size_t locked = ports_.log.locked_segments();
  if (locked > 1) ports_.snapshot_soon();
  return ports_.purge(ports_.log.room() >= DiskSpace::kReserve ? locked : std::max(locked, unarchived + 1)) != 0;
}

std::uint64_t SpaceReclaimer::free_space(const std::string& directory) const {
  return ports_.env.free_space(directory).value_or(std::numeric_limits<std::uint64_t>::max());
}

}  // namespace etcdpp::server
