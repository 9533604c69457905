#include <etcdpp/recovery/incoming_snapshot.h>

#include <algorithm>

#include <etcdpp/recovery/errc.h>

namespace etcdpp::recovery {

namespace {

/// The number of bytes in one write.
constexpr std::size_t kWriteBytes = 1u << 20;
/// The number of bytes between two early syncs.
constexpr std::uint64_t kSyncEach = 32u << 20;
constexpr std::uint64_t kSectorSize = 512;

}  // namespace

IncomingSnapshot::IncomingSnapshot(std::string path, base::TemporaryFile file) : path_(std::move(path)), file_(std::move(file)) {
  gathered_.reserve(kWriteBytes);
}

IncomingSnapshot::~IncomingSnapshot() = default;

base::Result<std::unique_ptr<IncomingSnapshot>> IncomingSnapshot::create(base::Env& env, const std::string& path, bool threads) {
  ETCDPP_ASSIGN(base::TemporaryFile file, base::TemporaryFile::create(env, path, ".part"));
  std::unique_ptr<IncomingSnapshot> out(new IncomingSnapshot(path, std::move(file)));
  if (threads) {
    ETCDPP_ASSIGN(out->synced_file_, env.open(out->unfinished_path(), base::OpenMode::kReadWrite));
    out->next_sync_ = kSyncEach;
    out->worker_ = std::make_unique<base::Worker>("sync");
  }
  return out;
}

base::Result<> IncomingSnapshot::add(base::BytesView bytes) {
  constexpr std::size_t kDigest = bolt::Sha256::kSize;
  // All but the newest 32 bytes belong to the database.
  const std::size_t known = tail_.size() + bytes.size() - std::min(kDigest, tail_.size() + bytes.size());
  const std::size_t from_tail = std::min(known, tail_.size());
  sha_.add(base::BytesView(tail_).substr(0, from_tail));
  tail_.erase(0, from_tail);
  sha_.add(bytes.substr(0, known - from_tail));
  tail_.append(bytes.substr(known - from_tail));

  while (!bytes.empty()) {
    const std::size_t taken = std::min(bytes.size(), kWriteBytes - gathered_.size());
    gathered_.append(bytes.substr(0, taken));
    bytes.remove_prefix(taken);
    if (gathered_.size() == kWriteBytes) ETCDPP_TRY(flush());
  }
  return {};
}

base::Result<> IncomingSnapshot::flush() {
  ETCDPP_TRY(file_.file().write_at(written_, gathered_));
  written_ += gathered_.size();
  gathered_.clear();
  return worker_ && written_ >= next_sync_ ? sync_early() : base::Result<>();
}

base::Result<> IncomingSnapshot::sync_early() {
  next_sync_ = written_ + kSyncEach;
  // If the disk is slower than the member, this waits for it.
  worker_->wait();
  ETCDPP_TRY(synced_);
  worker_->start([this] { synced_ = synced_file_->sync_data(); });
  return {};
}

base::Result<> IncomingSnapshot::finish() {
  ETCDPP_TRY(flush());
  if (written_ % kSectorSize != bolt::Sha256::kSize)
    return base::Error(Errc::kNotASnapshot, "the member has sent " + std::to_string(written_) +
                                                " bytes, which do not end with a SHA-256. Save the snapshot again");
  const bolt::Sha256::Digest digest = sha_.digest();
  if (tail_ != base::BytesView(digest.data(), digest.size()))
    return base::Error(Errc::kWrongHash, "the SHA-256 that the member has sent does not belong to the bytes that have arrived. Save the snapshot again");
  if (worker_) worker_->wait();
  ETCDPP_TRY(synced_);
  return file_.publish_over(path_);
}

}  // namespace etcdpp::recovery
