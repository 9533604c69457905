#include <etcdpp/member/ports/reader_pool.h>

#include <memory>
#include <utility>

namespace etcdpp::server {

bool ReaderPool::run(std::move_only_function<void()> job) {
  return run_in_slices([job = std::move(job)]() mutable {
    job();
    return false;
  });
}

bool ReaderPool::run_in_slices(Slice slice) {
  const bool fits = own_job_count_.fetch_add(1, std::memory_order_relaxed) < kMaxOwnJobs;
  if (fits && mailbox_.try_push(Arrival(std::in_place_type<Slice>, std::move(slice)))) return true;
  own_job_count_.fetch_sub(1, std::memory_order_relaxed);
  return false;
}

void ReaderPool::submit(ReadJob job) {
  const std::shared_ptr<LongRead> read = job.read;
  if (!mailbox_.try_push(Arrival(std::in_place_type<ReadJob>, std::move(job)), /*cost=*/0)) read->on_dropped();
}

void ReaderPool::resume(LongRead& read) {
  read.paused = false;
  mailbox_.wake();
}

bool ReaderPool::step(base::Instant now) {
  mailbox_.take(arrivals_);
  for (Arrival& arrival : arrivals_) {
    if (Slice* slice = std::get_if<Slice>(&arrival)) {
      own_jobs_.push_back(std::move(*slice));
    } else {
      reads_.add(std::move(std::get<ReadJob>(arrival)), now);
    }
  }
  const bool worked = step_own_job();
  return reads_.step(now) || worked;
}

bool ReaderPool::step_own_job() {
  if (own_jobs_.empty()) return false;
  Slice slice = std::move(own_jobs_.front());
  own_jobs_.pop_front();
  if (slice()) {
    own_jobs_.push_back(std::move(slice));
  } else {
    own_job_count_.fetch_sub(1, std::memory_order_relaxed);
  }
  return true;
}

void ReaderPool::drop() {
  mailbox_.take(arrivals_);
  arrivals_.clear();
  own_jobs_.clear();
  reads_ = ReadScheduler();
}

}  // namespace etcdpp::server
