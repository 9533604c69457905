// How the commit loop keeps the Reserve in the database file, and lends it to other files.
#include <etcdpp/backend/reserve.h>

#include <algorithm>

#include <etcdpp/backend/backend.h>
#include <etcdpp/backend/commit_loop.h>

#include "commit_room.h"
#include "environment.h"
#include "preallocation.h"
#include "retired_generation.h"

namespace etcdpp::backend {

namespace {

constexpr base::Duration kPauseWithoutSpace = std::chrono::seconds(1);
// The pause while another file is being made or given back, which takes a moment.
constexpr base::Duration kPauseForOthers = std::chrono::milliseconds(50);
constexpr std::uint64_t kLiveBytesPerReserved = 16;

}  // namespace

std::uint64_t CommitLoop::reserve_bytes() const {
  return std::max(reserve_.least_bytes, backend_.sizes().live / kLiveBytesPerReserved);
}

std::uint64_t CommitLoop::room_for_buffers() const {
  const Sizes sizes = backend_.sizes();
  return room_for_commit(sizes.quota - std::min(sizes.quota, sizes.live));
}

RoomLeft CommitLoop::room_left() const {
  const auto reserve = static_cast<std::int64_t>(reserve_bytes());
  const auto left = static_cast<std::int64_t>(room_in_file_) - static_cast<std::int64_t>(room_for_buffers());
  return {.grows = grows_,
          .blocked = out_of_space_,
          .above_reserve = left - reserve,
          .reserve = reserve,
          .map_is_full = map_is_full_};
}

base::Result<> CommitLoop::keep_reserve(bool committed) {
  const base::Instant now = clock_.now();
  const bool due = reserve_at_ && now >= *reserve_at_;
  if (reserve_.least_bytes == 0 || (!committed && !due)) return {};
  const std::shared_ptr<const Database> database = backend_.database();
  Preallocation& blocks = *backend_.preallocation_;
  const std::uint64_t used = database->environment().allocated_bytes();
  const std::uint64_t coming = reserve_.coming_bytes ? most_written(reserve_.coming_bytes()) : 0;
  const std::uint64_t wanted = used + room_for_buffers() + coming + reserve_bytes() + reserve_.least_bytes;
  map_is_full_ = wanted > database->environment().map_size();

  // A copy that was begun on a full disk has borrowed the reserve.
  const bool waits = (reserve_.must_wait && reserve_.must_wait()) || (copy_ && !grows_);
  if (!blocks.covers(wanted) && !waits && (due || !reserve_at_)) {
    ETCDPP_TRY(blocks.reserve_towards(wanted));
    grows_ = blocks.covers(wanted);
    if (grows_ && retry_at_) retry_at_ = now;
    reserve_at_ = now + (backend_.retired_.empty() ? kPauseWithoutSpace : kPauseForOthers);
  } else if (waits) {
    ETCDPP_TRY(blocks.adopt_file());
    grows_ = false;
    reserve_at_ = now + kPauseForOthers;
  }
  if (blocks.covers(wanted)) {
    grows_ = true;
    reserve_at_.reset();
  }

  std::uint64_t room = blocks.beyond(used);
  if (!grows_) {
    ETCDPP_ASSIGN(const std::uint64_t free_pages, database->environment().free_bytes());
    room += free_pages;
    for (const RetiredGeneration& old : backend_.retired_) room += old.bytes_soon_free();
  }
  room_in_file_ = room;
  // Puts go before a defragmentation.
  if (copy_ && !grows_ && room_left().above_reserve < 0) end_copy(base::Error(Errc::kNoSpace, database->path()));
  return {};
}

base::Result<> CommitLoop::lend_room(std::uint64_t bytes) {
  Preallocation& blocks = *backend_.preallocation_;
  const std::uint64_t used = backend_.database()->environment().allocated_bytes();
  reserve_at_ = clock_.now() + kPauseWithoutSpace;
  return blocks.release(std::min(bytes, blocks.beyond(used)));
}

base::Result<bool> CommitLoop::lend_reserve_to_copy() {
  if (reserve_.least_bytes == 0) return false;
  ETCDPP_ASSIGN(const std::uint64_t free_pages, backend_.database()->environment().free_bytes());
  if (free_pages < room_for_buffers()) return false;
  // What the copy does not need could be lost to another program.
  ETCDPP_TRY(lend_room(std::min(free_pages, room_for_commit(backend_.sizes().live))));
  grows_ = false;
  return true;
}

}  // namespace etcdpp::backend
