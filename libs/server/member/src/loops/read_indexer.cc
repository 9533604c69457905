#include <etcdpp/member/loops/read_indexer.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {
// As in etcd, a round without an answer is repeated after this time.
constexpr base::Duration kAskAgain = std::chrono::milliseconds(500);
/// etcd counts a silent leader once for each timeout of a request, which is usually 7 s.
constexpr std::uint64_t kRetriesPerSlowRound = 14;
/// While the leader is silent, very many rounds may wait. They are searched for late reads at most this often.
constexpr base::Duration kBetweenSearches = std::chrono::milliseconds(20);
constexpr std::size_t kContextBytes = 16;
}  // namespace

ReadIndexer::ReadIndexer(RequestIdGenerator& ids, const base::Clock& clock, StartRound start_round, base::Logger& logger,
                         std::uint64_t seed, std::function<void()> wake)
    : ids_(ids), seed_(seed), clock_(clock), start_round_(std::move(start_round)), logger_(logger),
      wake_(std::move(wake)) {}

void ReadIndexer::request(ReadDone done, base::Executor& home, base::Instant deadline, Until until) {
  {
    std::lock_guard lock(mutex_);
    gathered_.push_back({std::move(done), &home, deadline, until});
  }
  wake_();
}

void ReadIndexer::answer(std::vector<Read> reads, const base::Result<>& result, AnswerBatch& answers) {
  for (Read& read : reads)
    answers.add(read.home, [done = std::move(read.done), result]() mutable { done(std::move(result)); });
}

void ReadIndexer::ask(std::vector<Read> reads, base::Instant now) {
  for (const Read& read : reads) next_deadline_ = std::min(next_deadline_, read.deadline);
  const std::uint64_t id = ids_.next();
  base::SharedBytes context(kContextBytes);
  base::put_be64(context.mutable_data(), id);
  base::put_be64(context.mutable_data() + 8, seed_);
  must_ask_ = !start_round_(std::move(context));
  if (!must_ask_ || !reads.empty()) rounds_.push_back({id, now, std::move(reads)});
}

void ReadIndexer::note_retry() {
  if (retries_++ % kRetriesPerSlowRound == 0) slow_.fetch_add(1, std::memory_order_relaxed);
  logger_.warn("waiting for ReadIndex response took too long, retrying", {{"sent-request-id", rounds_.front().id}, {"retry-timeout", "500ms"}});
}

bool ReadIndexer::end_late_rounds(base::Instant now, AnswerBatch& answers) {
  if (now < next_deadline_) return false;
  std::vector<Read> expired;
  next_deadline_ = base::Instant::max();
  for (Round& round : rounds_) {
    const auto late = std::ranges::stable_partition(round.reads, [now](const Read& read) { return read.deadline > now; });
    std::ranges::move(late, std::back_inserter(expired));
    round.reads.erase(late.begin(), late.end());
    for (const Read& read : round.reads) next_deadline_ = std::min(next_deadline_, std::max(read.deadline, now + kBetweenSearches));
  }
  drop_needless_rounds();
  const bool any = !expired.empty();
  answer(std::move(expired), base::Error(Errc::kTimeout), answers);
  return any;
}

void ReadIndexer::drop_needless_rounds() {
  while (!rounds_.empty() && rounds_.front().reads.empty()) rounds_.pop_front();
}

void ReadIndexer::end_late_waits(AnswerBatch& answers) {
  // The reads with the lowest index have waited longest.
  while (!waiting_for_apply_.empty()) {
    std::vector<Read>& oldest = waiting_for_apply_.begin()->second;
    if (oldest.front().deadline > clock_.now() - kApplyPatience) return;
    answer(std::move(oldest), base::Error(Errc::kTimeout), answers);
    waiting_for_apply_.erase(waiting_for_apply_.begin());
  }
}

bool ReadIndexer::step(AnswerBatch& answers) {
  std::vector<Read> reads;
  {
    std::lock_guard lock(mutex_);
    reads.swap(gathered_);
    end_late_waits(answers);
  }
  if (reads.empty() && rounds_.empty()) return false;
  const base::Instant now = clock_.now();
  const bool arrived = !reads.empty();
  if (arrived) ask(std::move(reads), now);
  const bool ended = end_late_rounds(now, answers);
  if (rounds_.empty()) return arrived || ended;
  // One further round repeats all that wait, because its answer confirms them too.
  const bool silent = now - std::max(rounds_.front().asked_at, repeated_at_) >= kAskAgain;
  if (!silent && !must_ask_) return arrived || ended;
  if (silent) note_retry();
  ask({}, now);
  if (silent || !must_ask_) repeated_at_ = now;
  return arrived || ended || !must_ask_;
}

void ReadIndexer::confirmed(const raft::ReadState& state, const std::atomic<std::uint64_t>& applied, AnswerBatch& answers) {
  if (state.context.size() != kContextBytes || base::get_be64(state.context.data() + 8) != seed_) return;
  const auto round = std::ranges::find(rounds_, base::get_be64(state.context.data()), &Round::id);
  if (round == rounds_.end()) return;
  retries_ = 0;
  // The reads of earlier rounds had arrived before this round began, so this answer confirms them too.
  std::vector<Read> reads;
  for (auto earlier = rounds_.begin(); earlier <= round; ++earlier)
    std::ranges::move(earlier->reads, std::back_inserter(reads));
  rounds_.erase(rounds_.begin(), round + 1);
  drop_needless_rounds();
  const auto later = std::ranges::stable_partition(reads, [](const Read& read) { return read.until == Until::kConfirmed; });
  std::vector<Read> waiting(std::make_move_iterator(later.begin()), std::make_move_iterator(later.end()));
  reads.erase(later.begin(), later.end());
  if (!waiting.empty()) {
    std::lock_guard lock(mutex_);
    // Apply stores its index before it takes the mutex in release(). So either the index is seen here, or release() finds
    // these reads.
    if (state.index > applied.load(std::memory_order_acquire)) waiting_for_apply_.emplace(state.index, std::move(waiting));
    else std::ranges::move(waiting, std::back_inserter(reads));
  }
  if (!reads.empty()) answer(std::move(reads), {}, answers);
}

void ReadIndexer::release(std::uint64_t applied, AnswerBatch& answers) {
  std::lock_guard lock(mutex_);
  while (!waiting_for_apply_.empty() && waiting_for_apply_.begin()->first <= applied) {
    answer(std::move(waiting_for_apply_.begin()->second), {}, answers);
    waiting_for_apply_.erase(waiting_for_apply_.begin());
  }
}

void ReadIndexer::leader_found() { must_ask_ = true; }

void ReadIndexer::leader_changed(AnswerBatch& answers) {
  if (!rounds_.empty()) failed_.fetch_add(1, std::memory_order_relaxed);
  for (Round& round : rounds_) {
    const auto own = std::ranges::stable_partition(round.reads, [](const Read& read) { return read.until == Until::kApplied; });
    answer({std::make_move_iterator(own.begin()), std::make_move_iterator(own.end())}, base::Error(Errc::kLeaderChanged), answers);
    round.reads.erase(own.begin(), own.end());
  }
  drop_needless_rounds();
}

void ReadIndexer::fail_all(const base::Error& why, AnswerBatch& answers) {
  for (Round& round : rounds_) answer(std::move(round.reads), why, answers);
  rounds_.clear();
  std::lock_guard lock(mutex_);
  answer(std::exchange(gathered_, {}), why, answers);
  for (auto& [index, waiting] : waiting_for_apply_) answer(std::move(waiting), why, answers);
  waiting_for_apply_.clear();
}

}  // namespace etcdpp::server
