#include <etcdpp/member/loops/backlog.h>

#include <algorithm>
#include <atomic>
#include <iterator>
#include <utility>

#include <etcdpp/proto/raft_codec.h>
#include <etcdpp/raft/errc.h>

namespace etcdpp::server {

namespace {

raft::Term term_at(const std::map<raft::Index, raft::Term>& terms, raft::Index index) {
  return std::prev(terms.upper_bound(index))->second;
}

}  // namespace

/// One read of the segments. It belongs to the reading thread until `over` is set.
struct Backlog::Reading {
  Terms terms;
  raft::Index first = 0;
  raft::Index last = 0;
  std::optional<wal::LogPosition> position;
  std::vector<raft::Entry> entries{};
  std::uint64_t bytes = 0;
  base::Result<> outcome{};
  std::atomic<bool> over = false;

  base::Result<> run(base::Env& env, const std::string& directory) {
    const auto take = [this](const wal::Record& record) -> base::Result<bool> {
      if (static_cast<wal::RecordType>(record.type) != wal::RecordType::kEntry) return false;
      ETCDPP_ASSIGN(raft::Entry entry, proto::decode_entry(record.data));
      const raft::Index wanted = first + entries.size();
      if (entry.index != wanted || entry.term != term_at(terms, wanted)) return false;
      bytes += raft::encoded_size(entry);
      entries.push_back(std::move(entry));
      return wanted == last || bytes >= kReadBytes;
    };
    ETCDPP_ASSIGN(position, wal::scan_records(env, directory, first - 1, position, take));
    return {};
  }
};

void Backlog::extend(raft::Storage& memory, raft::Index last) {
  for (raft::Index index = std::max(last_, memory.first_index() - 1); index <= last; ++index) {
    const auto term = memory.term(index);
    if (!term) return;
    if (terms_.empty() || terms_.rbegin()->second != *term) terms_[index] = *term;
    last_ = index;
  }
}

base::Result<raft::Term> Backlog::read(raft::Index previous, std::uint64_t max_bytes, std::vector<raft::Entry>& out) {
  if (terms_.empty() || previous < terms_.begin()->first || previous >= last_)
    return base::Error(raft::Errc::kCompacted);
  ETCDPP_TRY(take_reading());
  // Raft asks for other entries than the next ones at the beginning, and after it has lost messages.
  if (previous + 1 + ready_.size() < next_ || previous >= next_) {
    ready_.clear();
    ready_bytes_ = 0;
    next_ = previous + 1;
    position_.reset();
  }
  for (; !ready_.empty() && ready_.front().index <= previous; ready_.pop_front())
    ready_bytes_ -= raft::encoded_size(ready_.front());
  if (!reading_ && next_ <= last_ && ready_bytes_ < 2 * kReadBytes) begin_reading();

  std::uint64_t bytes = 0;
  for (const raft::Entry& entry : ready_) {
    bytes += raft::encoded_size(entry);
    if (bytes > max_bytes && entry.index != previous + 1) break;
    out.push_back(entry);
  }
  return term_at(terms_, previous);
}

base::Result<> Backlog::take_reading() {
  if (!reading_ || !reading_->over) return {};
  const std::shared_ptr<Reading> done = std::exchange(reading_, nullptr);
  if (done->first != next_) return {};
  ETCDPP_TRY(done->outcome);
  next_ += done->entries.size();
  position_ = done->position;
  ready_bytes_ += done->bytes;
  std::ranges::move(done->entries, std::back_inserter(ready_));
  return {};
}

void Backlog::begin_reading() {
  reading_ = std::make_shared<Reading>(terms_, next_, last_, position_);
  // A read that is dropped also counts as over, so that the next call repeats it.
  std::shared_ptr<Reading> lent(reading_.get(), [kept = reading_](Reading*) { kept->over = true; });
  auto work = [&env = segments_.env, directory = segments_.directory, lent = std::move(lent)]() mutable {
    lent->outcome = lent->run(env, directory);
    lent.reset();
  };
  if (!segments_.run_slowly) return work();
  segments_.run_slowly(std::move(work));
}

}  // namespace etcdpp::server
