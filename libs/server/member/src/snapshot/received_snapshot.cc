#include <etcdpp/member/snapshot/received_snapshot.h>

#include <utility>

#include <fmt/format.h>

#include <etcdpp/backend/errc.h>
#include <etcdpp/backend/received_database.h>
#include <etcdpp/base/failpoint.h>
#include <etcdpp/base/human_bytes.h>
#include <etcdpp/base/no_space.h>
#include <etcdpp/base/remove_in_pieces.h>
#include <etcdpp/bolt/errc.h>
#include <etcdpp/config/duration.h>
#include <etcdpp/datadir/snapshot_recovery.h>
#include <etcdpp/exchange/errc.h>
#include <etcdpp/exchange/import.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

/// After so many bytes, the free space is checked, and a bbolt file is synced. If a large file were synced only at its end,
/// the log would have to wait for the disk.
constexpr std::uint64_t kCheckEach = 16u << 20;

}  // namespace

ReceivedSnapshot::ReceivedSnapshot(const AppliedStateOptions& options, const backend::Backend& present, const raft::SnapshotMetadata& metadata)
    : options_(options), metadata_(metadata), body_path_(fmt::format("{}/{}-{:016x}", options.config.snap_dir(), kBodyPrefix, metadata.index)) {
  options_.database_file = backend::received_file(metadata.index);
  options_.beside = &present;
}

ReceivedSnapshot::~ReceivedSnapshot() {
  // What cannot be removed now is removed by the next start.
  body_.reset();
  if (body_exists_) static_cast<void>(base::remove_in_pieces(options_.env, body_path_));
  fresh_.reset();
  if (database_exists_ && !kept_) static_cast<void>(backend::remove_received(options_.env, options_.config.effective_data_dir(), metadata_.index));
}

base::Result<std::unique_ptr<ReceivedSnapshot>> ReceivedSnapshot::begin(const AppliedStateOptions& options, const backend::Backend& present,
                                                                        std::uint64_t cluster_id, const raft::SnapshotMetadata& metadata,
                                                                        proto::DatabaseForm form) {
  std::unique_ptr<ReceivedSnapshot> out(new ReceivedSnapshot(options, present, metadata));
  if (cluster_id != options.cluster_id)
    return out->refused(fmt::format("it belongs to cluster {:x}, and this member to cluster {:x}", cluster_id, options.cluster_id));
  if (metadata.index == 0 || metadata.term == 0) return out->refused("the message names no index and term");
  ETCDPP_TRY(out->may_continue());
  if (form == proto::DatabaseForm::kRows) {
    ETCDPP_TRY(out->begin_database());
    return out;
  }
  ETCDPP_ASSIGN(out->body_, options.env.open(out->body_path_, base::OpenMode::kCreateTruncate));
  out->body_exists_ = true;
  return out;
}

base::Error ReceivedSnapshot::refused(const std::string& why) const {
  return base::Error(Errc::kBadSnapshot, fmt::format("index {}, term {}: {}", metadata_.index, metadata_.term, why));
}

base::Result<> ReceivedSnapshot::explained(base::Result<> result) const {
  if (result) return result;
  const std::error_category& category = result.error().code.category();
  if (category == bolt::make_error_code(bolt::Errc::kDamaged).category() || category == exchange::make_error_code(exchange::Errc::kBadRow).category())
    return refused(result.error().message());
  return result;
}

base::Result<> ReceivedSnapshot::may_continue() const {
  if (cancelled_.load(std::memory_order_relaxed)) return base::Error(backend::Errc::kCancelled);
  for (const std::string& directory : {options_.config.snap_dir(), options_.config.effective_data_dir()}) {
    ETCDPP_ASSIGN(const std::uint64_t free, options_.env.free_space(directory));
    if (free < kReserve)
      return base::Error(backend::Errc::kNoSpace, fmt::format("{}: only {} are left, and a snapshot from another member must leave {}", directory,
                                                              base::human_bytes(free), base::human_bytes(kReserve)));
  }
  return {};
}

base::Result<> ReceivedSnapshot::begin_database() {
  ETCDPP_ASSIGN(fresh_, backend::FreshDatabase::create(database_options(options_)));
  database_exists_ = true;
  return {};
}

base::Result<> ReceivedSnapshot::add_row(backend::Bucket bucket, base::BytesView key, base::BytesView value) {
  if (bucket == backend::Bucket::kKey) {
    if (const auto indexed = keys_.add(key, value); !indexed) return refused(indexed.error().message());
  }
  return fresh_->add(bucket, key, value);
}

bool ReceivedSnapshot::is_lack_of_room(const base::Error& error) {
  return error.code == backend::Errc::kNoSpace || base::is_no_space(error);
}

base::Result<> ReceivedSnapshot::noted(base::Result<> result) {
  if (result || !is_lack_of_room(result.error())) return result;
  lacked_room_ = true;
  return base::Error(backend::Errc::kNoSpace, result.error().context);
}

base::Result<> ReceivedSnapshot::write(base::BytesView bytes) { return noted(take(bytes)); }
base::Result<> ReceivedSnapshot::finish() { return noted(complete()); }

base::Result<> ReceivedSnapshot::take(base::BytesView bytes) {
  if (body_) {
    ETCDPP_TRY(body_->write_at(written_, bytes));
  } else {
    const auto add = [this](backend::Bucket bucket, base::BytesView key, base::BytesView value) -> base::Result<> {
      ETCDPP_TRY(check_.add(bucket, key, value));
      return add_row(bucket, key, value);
    };
    ETCDPP_TRY(explained(decoder_.feed(bytes, add)));
  }
  written_ += bytes.size();
  if (written_ - checked_ < kCheckEach) return {};
  checked_ = written_;
  if (body_) ETCDPP_TRY(body_->sync_data());
  return may_continue();
}

base::Result<> ReceivedSnapshot::complete() {
  const base::Instant begin = options_.clock.now();
  if (body_) {
    ETCDPP_TRY(explained(convert()));
  } else {
    if (!decoder_.ended()) return refused("its rows end early");
    ETCDPP_TRY(check(check_.facts()));
  }
  ETCDPP_FAILPOINT("receivedSnapshotBeforeFinish");
  const base::Instant whole = options_.clock.now();
  ETCDPP_TRY(fresh_->finish());
  last_sync_ = options_.clock.now() - whole;
  fresh_.reset();
  if (!body_exists_) return may_continue();
  ETCDPP_TRY(base::remove_in_pieces(options_.env, body_path_));
  body_exists_ = false;
  options_.logger.info("converted the database of another member",
                       {{"snapshot-index", metadata_.index}, {"size", base::human_bytes(written_)}, {"took", config::go_duration(options_.clock.now() - begin)}});
  return {};
}

base::Result<> ReceivedSnapshot::convert() {
  ETCDPP_TRY(body_->sync_all());
  body_.reset();
  ETCDPP_FAILPOINT("receivedSnapshotBeforeConversion");
  {
    // The sender does not say how long the body is, but a bbolt file does.
    ETCDPP_ASSIGN(const auto reader, bolt::Reader::open(options_.env, body_path_));
    const std::uint64_t pages = written_ / reader->meta().page_size;
    if (pages < reader->meta().pages) return refused(fmt::format("it ends after {} of {} pages", pages, reader->meta().pages));
  }
  ETCDPP_ASSIGN(const auto import, exchange::Import::open(options_.env, body_path_));
  ETCDPP_TRY(check(import->facts()));
  ETCDPP_TRY(begin_database());
  std::uint64_t copied = 0;
  checked_ = 0;
  const auto add = [&](backend::Bucket bucket, base::BytesView key, base::BytesView value) -> base::Result<> {
    copied += key.size() + value.size();
    if (copied - checked_ >= kCheckEach) {
      checked_ = copied;
      ETCDPP_TRY(may_continue());
    }
    return add_row(bucket, key, value);
  };
  return import->copy_to(add);
}

base::Result<> ReceivedSnapshot::check(const exchange::EtcdFacts& facts) const {
  if (facts.consistent_index != metadata_.index || facts.term != metadata_.term)
    return refused(fmt::format("the database has applied index {} of term {}", facts.consistent_index, facts.term));
  if (facts.members.empty()) return refused("the database has no members");
  return {};
}

base::Result<std::unique_ptr<AppliedState>> ReceivedSnapshot::open() { return AppliedState::open_just_written(options_, std::move(keys_)); }

}  // namespace etcdpp::server
