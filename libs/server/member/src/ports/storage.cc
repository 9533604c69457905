#include <etcdpp/member/ports/storage.h>

#include <utility>

#include <etcdpp/member/loops/wal_loop.h>
#include <etcdpp/state/apply/apply_loop.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/present_state.h>

namespace etcdpp::server {

backend::Sizes Storage::sizes() const {
  return parts_.present.backend()->sizes();
}

backend::RoomLeft Storage::room_left() const {
  return parts_.present.backend()->commit_loop().room_left();
}

std::shared_ptr<const backend::Database> Storage::database() const {
  return parts_.present.backend()->database();
}

void Storage::commit(std::function<void(base::Result<std::shared_ptr<const backend::Database>>)> then) const {
  if (room_left().blocked) return then(base::Error(Errc::kDiskFull));
  parts_.apply.post([then = std::move(then)](ApplyLoop& loop) mutable {
    backend::Backend& backend = loop.state().backend;
    backend.request_commit([&backend, then = std::move(then)](const base::Result<backend::Commit>& committed) {
      if (!committed) return then(committed.error());
      then(backend.database());
    });
  });
}

void Storage::defragment(backend::DefragmentDone done) const {
  if (room_left().blocked) return done(base::Error(Errc::kDiskFull));
  // Buffered writes are committed first, so that the size after the defragmentation includes them.
  parts_.apply.post([done = std::move(done)](ApplyLoop& loop) mutable {
    loop.state().backend.request_commit([](const auto&) {});
    // That commit starts at the end of this step of the apply loop, so the defragmentation waits for the next step.
    loop.post([done = std::move(done)](ApplyLoop& next) mutable { next.state().backend.defragment(std::move(done)); });
  });
}

base::Duration Storage::pending_wal_write() const {
  return parts_.log.pending_write();
}

base::Duration Storage::present_sync() const {
  return parts_.log.present_sync();
}

}  // namespace etcdpp::server
