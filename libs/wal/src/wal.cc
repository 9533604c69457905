// Hop 7 of a Put: see docs/LIFE_OF_A_PUT.md

#include <etcdpp/wal/wal.h>

#include <algorithm>
#include <cstring>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/crc32c.h>
#include <etcdpp/base/failpoint.h>
#include <etcdpp/base/random.h>
#include <etcdpp/proto/raft_codec.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/seal.h>

#include "frame.h"
#include "log_bugs.h"
#include "page_writer.h"

namespace etcdpp::wal {

namespace {

constexpr base::Duration kSlowSync = std::chrono::seconds(1);
// The frame of a large entry is built in a separate buffer. Its memory is released if it was larger than this.
constexpr std::size_t kScratchKept = 1 << 20;

}  // namespace

Wal::Wal(base::Env& env, std::string directory, Options options)
    : env_(env), directory_(std::move(directory)), options_(std::move(options)) {}

Wal::~Wal() = default;

base::Result<> Wal::append_record(RecordType type, base::BytesView head, base::BytesView payload) {
  if (seal_due_) ETCDPP_TRY(append_seal());
  crc_ = base::crc32c(base::crc32c(crc_, head), payload);
  sealed_ = false;
  return append_frame(type, head, payload);
}

// The data of a seal stay outside the chain of checksums, because etcd does not look at them.
base::Result<> Wal::append_seal() {
  ETCDPP_ASSERT(secret_.has_value(), "only a segment that begins with a seal gets further ones");
  ETCDPP_ASSERT(writer_->offset() == writer_->flushed_offset() || has_bug(KnownBug::kSealBeforeSync), "no unwritten record precedes a seal");
  const Seal seal{*secret_, static_cast<std::uint32_t>(held_.back().sequence), static_cast<std::uint32_t>(writer_->offset())};
  ETCDPP_TRY(append_frame(RecordType::kCrc, encode_seal(seal), {}));
  seal_due_ = false;
  sealed_ = true;
  seal_end_ = writer_->offset();
  return {};
}

base::Result<> Wal::append_frame(RecordType type, base::BytesView head, base::BytesView payload) {
  ETCDPP_ASSERT(!poisoned_, "nothing is written after a failed write or sync");
  const std::size_t data_size = head.size() + payload.size();
  const std::size_t size = frame_size(type, crc_, data_size);
  char* frame = writer_->reserve(size);
  const bool in_place = frame != nullptr;
  if (!in_place) {
    scratch_.resize(size);
    frame = scratch_.data();
  }
  put_frame({frame, size}, type, crc_, head, payload);
  if (in_place) return {};

  auto written = writer_->write({frame, size});
  if (scratch_.capacity() > kScratchKept) base::Bytes().swap(scratch_);
  return written;
}

base::Result<> Wal::append_entry(const raft::Entry& entry) {
  char head[proto::kMaxEntryHeadSize];
  const std::size_t size = proto::encode_entry_head(entry, head);
  newest_index_ = entry.index;
  if (entry.type != raft::EntryType::kNormal) uncommitted_change_ = entry.index;
  return append_record(RecordType::kEntry, {head, size}, entry.data.view());
}

base::Result<> Wal::append_hard_state(const raft::HardState& hard_state) {
  if (hard_state.empty()) return {};
  last_state_ = hard_state;
  char bytes[proto::kMaxHardStateSize];
  const std::size_t size = proto::encode_hard_state(hard_state, bytes);
  return append_record(RecordType::kState, {bytes, size}, {});
}

// Each segment begins with the current checksum, a new secret for its seals, and the owner of the log.
base::Result<> Wal::append_heads() {
  secret_ = options_.unsafe_no_fsync ? std::nullopt : std::optional(base::random_seed());
  ETCDPP_TRY(secret_ ? append_seal() : append_frame(RecordType::kCrc, {}, {}));
  return append_record(RecordType::kMetadata, metadata_, {});
}

base::Result<> Wal::guard(base::Result<> outcome) {
  if (outcome) return outcome;
  poisoned_ = true;
  // The error has the name that the file had while it was prepared.
  outcome.error().context += ", while " + directory_ + "/" + tail_name() + " was written";
  return outcome;
}

base::Result<> Wal::append(const raft::HardState& hard_state, std::span<const raft::Entry> entries) {
  if (poisoned_) return base::Error(Errc::kPoisoned, directory_);
  if (hard_state.empty() && entries.empty()) return {};
  must_sync_ |= !entries.empty() || hard_state.vote != last_state_.vote || hard_state.term != last_state_.term;
  for (const raft::Entry& entry : entries) ETCDPP_TRY(guard(append_entry(entry)));
  if (uncommitted_change_ != 0 && hard_state.commit >= uncommitted_change_) {
    must_sync_ = true;
    uncommitted_change_ = 0;
  }
  return guard(append_hard_state(hard_state));
}

bool Wal::needs_sync() const { return must_sync_ || writer_->flushed_offset() >= options_.segment_size; }

base::Result<> Wal::sync() {
  if (poisoned_) return base::Error(Errc::kPoisoned, directory_);
  // What counts is the size before this batch: a batch that finds the segment full is the last one in it.
  if (writer_->flushed_offset() >= options_.segment_size) {
    if (!options_.outlasts_full_disk) return guard(cut());
    ETCDPP_ASSIGN(const bool is_cut, cut_if_room());
    if (is_cut) return {};
  }
  return guard(flush_and_sync());
}

bool Wal::needs_seal() const { return seal_due_ || seal_end_ > writer_->flushed_offset(); }

base::Result<> Wal::seal() {
  if (poisoned_) return base::Error(Errc::kPoisoned, directory_);
  if (!needs_seal()) return {};
  if (seal_due_) ETCDPP_TRY(guard(append_seal()));
  return guard(writer_->flush());
}

base::Result<> Wal::save(const raft::HardState& hard_state, std::span<const raft::Entry> entries) {
  ETCDPP_TRY(append(hard_state, entries));
  return needs_sync() ? sync() : base::Result<>{};
}

base::Result<> Wal::append_snapshot(const SnapshotMarker& marker) {
  if (poisoned_) return base::Error(Errc::kPoisoned, directory_);
  if (marker.index > 0 && !marker.conf_state) return base::Error(Errc::kInvalidMarker, "index " + std::to_string(marker.index));
  ETCDPP_TRY(guard(append_record(RecordType::kSnapshot, encode_marker(marker), {})));
  newest_index_ = std::max(newest_index_, marker.index);
  must_sync_ = true;
  return {};
}

base::Result<> Wal::save_snapshot(const SnapshotMarker& marker) {
  ETCDPP_TRY(append_snapshot(marker));
  return guard(flush_and_sync());
}

base::Result<> Wal::flush_and_sync() {
  ETCDPP_ASSERT(!poisoned_, "a failed sync is never repeated");
  if (has_bug(KnownBug::kSealBeforeSync) && secret_) ETCDPP_TRY(append_seal());
  ETCDPP_TRY(writer_->flush());
  ETCDPP_ASSERT(writer_->offset() == writer_->flushed_offset(), "a sync covers every appended record");
  must_sync_ = false;
  if (options_.unsafe_no_fsync) return {};
  ETCDPP_FAILPOINT("walBeforeSync");
  const base::Instant begin = options_.clock ? options_.clock->now() : base::Instant{};
  ETCDPP_TRY(held_.back().file->sync_data());
  ETCDPP_FAILPOINT("walAfterSync");
  seal_due_ = secret_ && !sealed_;
  if (!options_.clock) return {};
  const base::Duration took = options_.clock->now() - begin;
  if (took > kSlowSync) {
    const auto seconds = [](base::Duration d) { return std::to_string(std::chrono::duration<double>(d).count()) + "s"; };
    options_.logger->warn("slow fdatasync", {{"took", seconds(took)}, {"expected-duration", "1s"}});
  }
  if (options_.on_sync) options_.on_sync(took);
  return {};
}

base::Result<> Wal::cut() {
  ETCDPP_TRY(end_segment());
  ETCDPP_ASSIGN(Preallocator::Prepared prepared, preallocator_->take());
  return begin_segment(std::move(prepared));
}

// The segment is truncated to its data. It needs no last seal, because the next segment continues its checksum.
base::Result<> Wal::end_segment() {
  ETCDPP_TRY(held_.back().file->truncate(writer_->offset()));
  return flush_and_sync();
}

base::Result<> Wal::begin_segment(Preallocator::Prepared prepared) {
  ETCDPP_ASSERT(!must_sync_, "a segment is synced before the next one begins");
  Segment next{held_.back().sequence + 1, newest_index_ + 1, "", std::move(prepared.file)};
  next.name = segment_name({next.sequence, next.index});
  writer_->reset(*next.file, 0);
  allocated_ = 0;
  {
    const std::lock_guard lock(held_mutex_);
    held_.push_back(std::move(next));
  }
  ETCDPP_TRY(append_heads());
  ETCDPP_TRY(append_hard_state(last_state_));
  ETCDPP_TRY(flush_and_sync());
  ETCDPP_ASSERT(writer_->flushed_offset() % kLengthWordSize == 0, "frames are aligned, so a length word is not torn");

  const std::string path = directory_ + "/" + tail_name();
  ETCDPP_TRY(env_.rename(prepared.path, path));
  ETCDPP_TRY(env_.sync_directory(directory_));
  options_.logger->info("created a new WAL segment", {{"path", path}});
  return {};
}

base::Result<> Wal::release_to(std::uint64_t index) {
  if (held_.empty()) return {};
  // A segment is needed unless the next one begins below the index.
  auto above = std::find_if(held_.begin(), held_.end(), [&](const Segment& segment) { return segment.index >= index; });
  if (above == held_.begin()) return {};
  const std::lock_guard lock(held_mutex_);
  held_.erase(held_.begin(), above - 1);
  ETCDPP_ASSERT(!held_.empty() && held_.front().index < index, "the segment from which a start reads is not released");
  return {};
}

base::Result<> Wal::close() {
  if (held_.empty()) return {};
  // If everything was synced before, this sync makes the last seal durable, and there is no other one.
  base::Result<> outcome = seal();
  if (outcome) outcome = guard(flush_and_sync());
  if (outcome) outcome = seal();
  poisoned_ = true;
  preallocator_.reset();
  const std::lock_guard lock(held_mutex_);
  held_.clear();
  return outcome;
}

bool Wal::has_deleted_segment() const {
  const std::lock_guard lock(held_mutex_);
  return std::ranges::any_of(held_, [](const Segment& segment) { return segment.file && segment.file->is_deleted(); });
}

const std::string& Wal::tail_name() const { return held_.back().name; }
std::uint64_t Wal::tail_offset() const { return writer_->offset(); }

}  // namespace etcdpp::wal
