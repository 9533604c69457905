#pragma once

#include <cstdint>
#include <functional>

namespace etcdpp::backend {

/// How much room a database keeps for the day on which its disk is full.
///
/// The reserve consists of allocated blocks at the end of the database file, so no other program can take it. The
/// backend refuses no row because of it. The owner reads RoomLeft, and stops adding keys when only the reserve is left;
/// deletions and compactions then still have room.
struct Reserve {
  /// The reserve has this size, or a sixteenth of the live rows if that is more, because each deleted key first gets
  /// another row. The file holds as much again for writes that come before the next commit. 0 means no reserve.
  std::uint64_t least_bytes = 0;
  /// The size of the writes that are on their way, and in no buffer yet. The commit loop calls it.
  std::function<std::uint64_t()> coming_bytes{};
  /// Whether another file needs the free space first. The commit loop calls it.
  std::function<bool()> must_wait{};
};

/// How much more a database can take.
struct RoomLeft {
  /// The file could grow as far as the Reserve asks.
  bool grows = true;
  /// A commit has failed for lack of space, and is tried again each second.
  bool blocked = false;
  /// The room within the file, less the buffers and the reserve. It is negative while the reserve is in use.
  std::int64_t above_reserve = 0;
  /// The size of the whole reserve.
  std::int64_t reserve = 0;
  /// The file cannot grow because of the size of its memory map (Options::map_size), whatever space the disk has.
  bool map_is_full = false;
};

}  // namespace etcdpp::backend
