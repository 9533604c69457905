#include "threads.h"

#include <pthread.h>

namespace etcdpp::server {

namespace {

constexpr base::Duration kPurgeInterval = std::chrono::seconds(30);
constexpr base::Duration kMemoryInterval = std::chrono::seconds(1);
constexpr base::Duration kMomentInterval = std::chrono::seconds(1);
constexpr base::Duration kDiagnosticsInterval = std::chrono::seconds(1);

void name_thread(const char* name) { pthread_setname_np(pthread_self(), name); }

}  // namespace

Threads::Threads(Member& member, net::IoThreads& io, net::IoThreads& core_io, Services& services, ReaderPool& readers, Archiver* archiver,
                 std::function<void()> renew_certificates)
    : member_(member),
      io_(io),
      core_io_(core_io),
      services_(services),
      readers_(readers),
      archiver_(archiver),
      renew_certificates_(std::move(renew_certificates)),
      core_(member, io, core_io[0], [this](base::Instant now) { do_chores(now); }),
      next_purge_(member.clock().now() + kPurgeInterval),
      next_memory_look_(member.clock().now() + kMemoryInterval) {}

Threads::~Threads() { stop(); }

void Threads::start() {
  member_.deletion_detector().start();
  // The disk may fill up at any moment, so the next segment, and with it the database's reserve, are there before the member serves.
  member_.space_reclaimer().step(archiver_ ? archiver_->unarchived_segments() : 0);
  threads_.emplace_back([this] {
    name_thread("wal-prealloc");
    member_.preallocator().probe(member_.clock());
    const auto keep_room = [this] { return member_.space_reclaimer().step(archiver_ ? archiver_->unarchived_segments() : 0); };
    while (!member_.deletion_detector().check() && member_.preallocator().wait_for(prealloc_stop_.get_token(), keep_room())) {
      services_.root_reset().check();
    }
  });
  threads_.emplace_back([this] {
    name_thread("commit");
    const auto ended = member_.committer().run();
    if (!ended) member_.failure().report("database commit failed", ended.error());
  });
  threads_.emplace_back([this] {
    name_thread("watch");
    HistoryLoop& history = services_.watch().history_loop();
    while (!history.stopped())
      if (!history.step()) history.wait();
  });
  threads_.emplace_back([this] {
    name_thread("reader");
    while (!readers_.stopped())
      if (!readers_.step(member_.clock().now())) readers_.wait();
  });
  io_.start();
  if (archiver_) archiver_->start();
  core_io_.start();
}

void Threads::do_chores(base::Instant now) {
  if (now >= next_purge_) {
    next_purge_ = now + kPurgeInterval;
    static_cast<void>(readers_.run([this] { purge(); }));
    static_cast<void>(readers_.run([this] { renew_certificates_(); }));
  }
  if (now >= next_sample_) {
    next_sample_ = now + kDiagnosticsInterval;
    services_.diagnostics().sample(now);
  }
  if (archiver_ && now >= next_moment_) {
    next_moment_ = now + kMomentInterval;
    archiver_->note_moment();
  }
  if (now >= next_memory_look_) {
    next_memory_look_ = now + kMemoryInterval;
    if (peak_.is_over(memory_.own_bytes())) release_memory();
  }
}

void Threads::purge() {
  if (member_.deletion_detector().detected()) return;
  const std::size_t most = member_.config().max_wals;
  member_.purge(archiver_ ? archiver_->segments_to_keep(most) : most);
}

void Threads::release_memory() {
  for (unsigned i = 0; i < io_.size(); ++i) io_[i].post(release_free_memory);
  static_cast<void>(readers_.run(release_free_memory));
}

void Threads::stop() {
  if (stopping_.exchange(true)) return;
  core_.stop();
  core_io_.stop();
  if (archiver_) archiver_->stop();
  member_.stop();
  prealloc_stop_.request_stop();
  services_.watch().history_loop().stop();
  readers_.stop();
  io_.stop();
  member_.committer().stop();
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
  readers_.drop();
  member_.close();
  // These are the answers to what close() has applied, and to requests that member_.stop() has ended.
  io_.run_remaining();
  core_io_.run_remaining();
  io_.run_remaining();
}

}  // namespace etcdpp::server
