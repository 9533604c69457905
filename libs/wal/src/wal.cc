// Hop 7 of a Put: see docs/LIFE_OF_A_PUT.md

#include <etcdpp/base/temporary.h>
#include <etcdpp/wal/wal.h>

#include <algorithm>
#include <cstring>
#include <ctime>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/crc32c.h>
#include <etcdpp/base/failpoint.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/proto/raft_codec.h>

#include "page_writer.h"
#include "paths.h"
#include "replay.h"
#include "unbegun_segment.h"

namespace etcdpp::wal {

namespace {

constexpr base::Duration kSlowSync = std::chrono::seconds(1);
// The frame of a large entry is built in a separate buffer. Its memory is released if it was larger than this.
constexpr std::size_t kScratchKept = 1 << 20;

// Whether the Preallocator, or that of etcd, makes a file with this name.
bool is_preallocated(const std::string& name) {
  return name == "0.tmp" || name == "1.tmp" || name == "probe-allocated.tmp" || name == "probe-zeros.tmp";
}

// "20060102.150405.000000", in UTC.
std::string timestamp(const base::Clock* clock) {
  const std::int64_t ms = clock ? clock->wall_milliseconds() : 0;
  const std::time_t seconds = static_cast<std::time_t>(ms / 1000);
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  char text[32];
  std::strftime(text, sizeof text, "%Y%m%d.%H%M%S", &utc);
  const std::string micros = std::to_string(1'000'000 + ms % 1000 * 1000);
  return std::string(text) + "." + micros.substr(1);
}

}  // namespace

Wal::Wal(base::Env& env, std::string directory, Options options)
    : env_(env), directory_(std::move(directory)), options_(std::move(options)) {}

Wal::~Wal() = default;

base::Result<std::unique_ptr<Wal>> Wal::create(base::Env& env, const std::string& path, const Metadata& metadata, Options options) {
  const std::string directory = without_trailing_slash(path);
  if (exists(env, directory)) return base::Error(Errc::kExists, directory);
  if (env.exists(directory)) {
    ETCDPP_ASSIGN(const std::vector<std::string> names, env.list(directory));
    const auto foreign = std::ranges::find_if_not(names, is_preallocated);
    if (foreign != names.end()) return base::Error(Errc::kForeignFiles, directory + "/" + *foreign);
    for (const std::string& name : names) ETCDPP_TRY(env.remove(directory + "/" + name));
  }
  // New directories must be durable in the directories that contain them.
  std::vector<std::string> holders = {base::parent_directory(directory)};
  while (!env.exists(holders.back()) && holders.back() != base::parent_directory(holders.back())) holders.push_back(base::parent_directory(holders.back()));

  ETCDPP_TRY(env.make_directories(holders.front(), 0700));
  // Anything else with this name stays. It may be a log that the operator has moved aside.
  if (is_unfinished_log(env, directory + ".tmp")) ETCDPP_TRY(env.remove_tree(directory + ".tmp"));
  ETCDPP_ASSIGN(auto unfinished, base::TemporaryDirectory::create(env, directory, ".tmp"));
  const std::string& temporary = unfinished.path();

  std::unique_ptr<Wal> wal(new Wal(env, directory, std::move(options)));
  wal->metadata_ = encode_metadata(metadata);
  Segment first{0, 0, segment_name({0, 0}), nullptr};
  ETCDPP_ASSIGN(first.file, env.open(temporary + "/" + first.name, base::OpenMode::kCreateNew, 0600));
  ETCDPP_TRY(first.file->lock(false));
  ETCDPP_TRY(first.file->allocate(wal->options_.segment_size));
  wal->writer_ = std::make_unique<PageWriter>(*first.file, 0, wal->options_);
  wal->held_.push_back(std::move(first));
  ETCDPP_TRY(wal->append_heads());
  ETCDPP_TRY(wal->save_snapshot({}));

  base::Result<> durable = unfinished.publish(directory);
  if (!durable && env.exists(temporary)) return durable.error();
  for (std::size_t i = 1; durable && i < holders.size(); ++i) durable = env.sync_directory(holders[i]);
  if (!durable) {
    // Nobody may take this for a log, because the next crash may remove parts of it.
    static_cast<void>(env.rename(directory, directory + ".broken." + timestamp(wal->options_.clock)));
    return durable.error();
  }
  wal->preallocator_ = std::make_unique<Preallocator>(env, directory, wal->options_.segment_size);
  wal->options_.logger->info("created a new WAL segment", {{"path", directory + "/" + wal->tail_name()}});
  return wal;
}

base::Result<> Wal::append_record(RecordType type, base::BytesView head, base::BytesView payload) {
  const bool has_data = type != RecordType::kCrc;
  const std::size_t data_size = head.size() + payload.size();
  if (has_data) crc_ = base::crc32c(base::crc32c(crc_, head), payload);

  const std::size_t size = frame_size(type, crc_, data_size);
  char* frame = writer_->reserve(size);
  const bool in_place = frame != nullptr;
  if (!in_place) {
    scratch_.resize(size);
    frame = scratch_.data();
  }
  char* at = frame + kLengthWordSize;
  at = proto::put_varint_field(at, 1, static_cast<std::uint64_t>(type));
  at = proto::put_varint_field(at, 2, crc_);
  if (has_data) {
    at = proto::put_length_field(at, 3, data_size);
    std::memcpy(at, head.data(), head.size());
    at += head.size();
    if (!payload.empty()) std::memcpy(at, payload.data(), payload.size());
    at += payload.size();
  }
  base::put_le64(frame, encode_length_word(static_cast<std::uint64_t>(at - frame) - kLengthWordSize));
  std::memset(at, 0, static_cast<std::size_t>(frame + size - at));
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

// Each segment begins with the current checksum and the owner of the log.
base::Result<> Wal::append_heads() {
  ETCDPP_TRY(append_record(RecordType::kCrc, {}, {}));
  return append_record(RecordType::kMetadata, metadata_, {});
}

base::Result<> Wal::guard(base::Result<> outcome) {
  if (!outcome) poisoned_ = true;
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
  if (writer_->flushed_offset() >= options_.segment_size) return guard(cut());
  return guard(flush_and_sync());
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
  ETCDPP_TRY(writer_->flush());
  must_sync_ = false;
  if (options_.unsafe_no_fsync) return {};
  ETCDPP_FAILPOINT("walBeforeSync");
  const base::Instant begin = options_.clock ? options_.clock->now() : base::Instant{};
  ETCDPP_TRY(held_.back().file->sync_data());
  ETCDPP_FAILPOINT("walAfterSync");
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
  // The full segment is truncated to its data.
  ETCDPP_TRY(held_.back().file->truncate(writer_->flushed_offset()));
  ETCDPP_TRY(flush_and_sync());

  ETCDPP_ASSIGN(Preallocator::Prepared prepared, preallocator_->take());
  Segment next{held_.back().sequence + 1, newest_index_ + 1, "", std::move(prepared.file)};
  next.name = segment_name({next.sequence, next.index});
  writer_->reset(*next.file, 0);
  held_.push_back(std::move(next));
  ETCDPP_TRY(append_heads());
  ETCDPP_TRY(append_hard_state(last_state_));
  ETCDPP_TRY(flush_and_sync());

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
  held_.erase(held_.begin(), above - 1);
  return {};
}

base::Result<> Wal::close() {
  if (held_.empty()) return {};
  base::Result<> outcome = poisoned_ ? base::Result<>(base::Error(Errc::kPoisoned, directory_)) : guard(flush_and_sync());
  poisoned_ = true;
  preallocator_.reset();
  held_.clear();
  return outcome;
}

const std::string& Wal::tail_name() const { return held_.back().name; }
std::uint64_t Wal::tail_offset() const { return writer_->offset(); }

}  // namespace etcdpp::wal
