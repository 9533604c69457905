#include <etcdpp/api/watch/history_loop.h>

#include <etcdpp/api/watch/hub_host.h>
#include <etcdpp/state/failure.h>

namespace etcdpp::server {

base::Result<mvcc::History> HistoryLoop::read(const HistoryRequest& request) {
  constexpr std::size_t kManyEvents = 10'000;
  if (!kept_ || request.from < kept_->from || request.from > kept_->history.covered_to) {
    ETCDPP_ASSIGN(mvcc::History history, mvcc::read_history(views_, request.from, {.bytes = request.bytes}));
    if (history.revisions.empty() || history.revisions.back().size() < kManyEvents) return history;
    kept_ = {request.from, std::move(history), {}};
  }
  kept_->until = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  kept_->history.current_revision = views_.revision();
  return kept_->history;
}

void HistoryLoop::wait() {
  if (kept_ && kept_->until <= std::chrono::steady_clock::now()) kept_.reset();
  if (kept_) mailbox_.wait_until(kept_->until);
  else mailbox_.wait();
}

bool HistoryLoop::step() {
  if (!mailbox_.take(taken_)) return false;
  for (const HistoryRequest& request : taken_) {
    mvcc::HistoryBatch batch;
    batch.ticket = request.ticket;
    batch.covered_to = request.from - 1;
    batch.current_revision = views_.revision();
    auto history = read(request);
    if (history) {
      batch.revisions = std::move(history->revisions);
      batch.covered_to = history->covered_to;
      batch.current_revision = history->current_revision;
    } else if (is_database_fault(history.error())) {
      failure_.note_failed_read(history.error());
      batch.error = history.error();
    }
    request.hub->answer(std::move(batch));
  }
  return true;
}

}  // namespace etcdpp::server
