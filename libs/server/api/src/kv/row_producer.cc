#include <etcdpp/api/kv/row_producer.h>

#include <algorithm>
#include <cstring>

#include <etcdpp/api/call/status_map.h>
#include <etcdpp/mvcc/errc.h>
#include <etcdpp/query/range_selection.h>
#include <etcdpp/state/failure.h>

namespace etcdpp::server {

RowProducer::RowProducer(const RowSource& source, net::GrpcCall& call, Answer answer, const Rows& rows, std::string head, std::string tail)
    : source_(source),
      call_(call),
      answer_(answer),
      begun_(call.executor().now()),
      taken_at_(begun_),
      rows_bytes_left_(rows.bytes),
      bytes_(std::move(head)),
      tail_(std::move(tail)),
      self_(std::make_shared<RowProducer*>(this)) {
  notice_.emplace(source.views.pins(), rows.revision, [home = &call.executor(), self = self_] {
    home->post([self] {
      if (*self) (*self)->make_way();
    });
  });
  arm();
}

RowProducer::~RowProducer() { *self_ = nullptr; }

void RowProducer::later(void (RowProducer::*step)()) {
  call_.executor().post([self = self_, step] {
    if (*self) ((*self)->*step)();
  });
}

base::Result<> RowProducer::read_slice() {
  const std::size_t before = bytes_.size();
  ETCDPP_ASSIGN(const mvcc::RangeReader reader, mvcc::RangeReader::open(source_.views));
  ETCDPP_TRY(append_rows(reader, made_ < kMuch ? kBytesPerFirstSlice : kBytesPerSlice, bytes_));
  rows_bytes_left_ -= static_cast<std::int64_t>(bytes_.size() - before);
  return {};
}

base::Result<> RowProducer::refill() {
  bytes_.clear();
  taken_ = 0;
  if (rows_left()) return read_slice();
  bytes_ = std::move(tail_);
  tail_.clear();
  ended_ = true;
  return {};
}

std::expected<std::size_t, net::Status> RowProducer::produce(char* out, std::size_t room) {
  taken_at_ = call_.executor().now();
  std::size_t made = 0;
  while (made < room) {
    if (taken_ == bytes_.size()) {
      if (ended_) break;
      if (const auto refilled = refill(); !refilled) {
        source_.failure.note_failed_read(refilled.error());
        return std::unexpected(final_status(status_of(refilled.error())));
      }
      if (bytes_.empty() && waits_for_disk()) later(&RowProducer::await_disk);
      if (bytes_.empty() && !ended_) break;  // the producer of the rows calls when there are some
      continue;
    }
    const std::size_t n = std::min(room - made, bytes_.size() - taken_);
    std::memcpy(out + made, bytes_.data() + taken_, n);
    taken_ += n;
    made += n;
  }
  made_ += made;
  if (made > 0) tries_without_rows_ = 0;
  return made;
}

void RowProducer::make_way() {
  if (pinned_ == Pinned::kQuietly) {
    pinned_ = Pinned::kUnwelcome;
    unwelcome_since_ = call_.executor().now();
  }
  if (rows_left()) {
    ahead_ = source_.read_ahead.take(static_cast<std::size_t>(rows_bytes_left_));
    if (!ahead_) return await_client();
    bytes_.erase(0, std::exchange(taken_, 0));
    bytes_.reserve(bytes_.size() + static_cast<std::size_t>(rows_bytes_left_));
  }
  pinned_ = Pinned::kBriefly;
  read_ahead();
}

void RowProducer::await_client() {
  const base::Instant now = call_.executor().now();
  if (taken_at_ + kIdle > now && unwelcome_since_ + kGrace > now) return arm();
  // The stream would continue at a compacted revision. So it ends now, as it would with its next chunk.
  if (answer_ == Answer::kChunk) return give_up(status_of(base::Error(mvcc::Errc::kCompacted)));
  give_up({net::StatusCode::kUnavailable, "the answer was given up, since a compaction waited for it and the client was slow to take it"});
}

void RowProducer::read_ahead() {
  if (!rows_left()) {
    release_pin();
    pinned_ = Pinned::kNoMore;
    return arm();
  }
  const std::int64_t before = rows_bytes_left_;
  if (const auto read = read_slice(); !read) {
    source_.failure.note_failed_read(read.error());
    return give_up(status_of(read.error()));
  }
  if (waits_for_disk()) return call_.arm(alarm_, call_.executor().now() + mvcc::RowPrefetch::kRetryAfter);
  // If rows are still being chosen, the next check will find them.
  if (rows_bytes_left_ == before) return call_.arm(alarm_, call_.executor().now() + kLook);
  later(&RowProducer::read_ahead);
}

void RowProducer::await_disk() {
  // A fast disk answers long before a timer fires, so the first retries run in the next turns of the event loop.
  if (++tries_without_rows_ <= kTriesAtOnce) return resume();
  call_.arm(disk_alarm_, call_.executor().now() + mvcc::RowPrefetch::kRetryAfter);
}

void RowProducer::arm() {
  if (pinned_ == Pinned::kUnwelcome) return call_.arm(alarm_, call_.executor().now() + kLook);
  if (answer_ == Answer::kWhole) return call_.arm(alarm_, begun_ + kLongest);
  // Rows that were read ahead for an idle client are not kept for ever.
  if (pinned_ == Pinned::kNoMore) call_.arm(alarm_, std::max(taken_at_, unwelcome_since_) + kGrace);
}

void RowProducer::look() {
  const base::Instant now = call_.executor().now();
  if (answer_ == Answer::kWhole && begun_ + kLongest <= now)
    return give_up({net::StatusCode::kUnavailable, "the answer was given up, since the client had not taken all of it after 5 minutes"});
  if (pinned_ == Pinned::kUnwelcome) return make_way();
  if (pinned_ == Pinned::kBriefly) return read_ahead();
  if (answer_ == Answer::kChunk && pinned_ == Pinned::kNoMore && std::max(taken_at_, unwelcome_since_) + kGrace <= now)
    return give_up(status_of(base::Error(mvcc::Errc::kCompacted)));
  arm();
}

// The response to a write never invites a retry, because explain() gives it a code other than Unavailable.
net::Status RowProducer::final_status(net::Status cause) const {
  net::Status status = explain(std::move(cause));
  status.invites_retry = source_.has_peers && status.code == net::StatusCode::kUnavailable;
  return status;
}

// This destroys the object.
void RowProducer::give_up(net::Status status) { call_.abort(final_status(std::move(status))); }

CursorProducer::CursorProducer(const RowSource& source, net::GrpcCall& call, Answer answer, mvcc::RangeCursor cursor, std::string head,
                               std::string tail, AtEnd at_end)
    : RowProducer(source, call, answer, {cursor.answer().revision, cursor.total_bytes()}, std::move(head), std::move(tail)),
      cursor_(std::move(cursor)),
      at_end_(std::move(at_end)) {}

base::Result<> CursorProducer::append_rows(const mvcc::RangeReader& reader, std::size_t bytes, std::string& out) {
  std::vector<mvcc::RangeRow> rows;
  rows.reserve(mvcc::kKeysSideBySide);
  ETCDPP_TRY(cursor_.next(reader, kRowsPerSlice, bytes, rows));
  for (const mvcc::RangeRow& row : rows) append_row(row, out);
  if (cursor_.done() && at_end_ && !rows.empty()) at_end_(rows.back().state.key);
  return {};
}

}  // namespace etcdpp::server
