#include <etcdpp/recovery/incoming_snapshot.h>

#include <algorithm>

namespace etcdpp::recovery {

namespace {

/// The number of bytes in one write.
constexpr std::size_t kWriteBytes = 1u << 20;
/// The number of bytes between two early syncs.
constexpr std::uint64_t kSyncEach = 32u << 20;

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
  hash_.add(bytes);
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
  ETCDPP_TRY(hash_.check());
  if (worker_) worker_->wait();
  ETCDPP_TRY(synced_);
  return file_.publish_over(path_);
}

}  // namespace etcdpp::recovery
