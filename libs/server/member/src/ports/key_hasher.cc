#include <etcdpp/member/ports/key_hasher.h>

#include <utility>

#include <etcdpp/base/slow_disk.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/failure.h>

namespace etcdpp::server {

base::Duration hash_patience(const config::Config& config, const Storage& storage) {
  return config.request_timeout() + base::slow_disk_time(storage.sizes().live);
}

void KeyHasher::hash(std::int64_t revision, base::Executor& home, Done<Hash> done) const {
  struct Job {
    mvcc::HashKv hash;
    Done<Hash> done;
    base::Instant begin;
    bool started = false;
  };
  const auto job = std::make_shared<Job>(mvcc::HashKv(storage_.views(), revision), std::move(done), basics_.clock.now());
  const bool accepted = readers_.run_in_slices([this, job, &home] {
    const auto over = std::exchange(job->started, true) ? job->hash.step() : job->hash.start();
    if (over && !*over) return true;
    basics_.metrics.hash_kv.observe(basics_.clock.now() - job->begin);
    if (!over) basics_.failure.note_failed_read(over.error());
    home.post([job, over] { job->done(over ? base::Result<Hash>(Hash{job->hash.result(), job->hash.current_revision()}) : over.error()); });
    return false;
  });
  if (!accepted) job->done(base::Error(Errc::kTooManyRequests));
}

}  // namespace etcdpp::server
