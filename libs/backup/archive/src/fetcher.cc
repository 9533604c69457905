#include "fetcher.h"

#include <algorithm>
#include <utility>

#include <etcdpp/base/ordered_work.h>
#include <etcdpp/bolt/sha256.h>
#include <etcdpp/exchange/import.h>
#include <etcdpp/objects/errc.h>
#include <etcdpp/packing/errc.h>
#include <etcdpp/packing/packing.h>

#include "chunk.h"

namespace etcdpp::archive {
namespace {

base::Error wrong_snapshot() {
  return {packing::Errc::kDamaged, "it is not the base snapshot that its name describes"};
}

/// Without hardware support, the SHA-256 of a large base snapshot takes a third of the whole restore. A compressed
/// object has the checksum of zstd over the same bytes.
bool needs_sha256(const FetchJob& job) {
  constexpr std::uint64_t kMaxCheapBytes = 64u << 20;
  const bool is_compressed = job.item.stored_bytes < job.item.bytes;
  return job.always_hash || job.item.bytes <= kMaxCheapBytes || !is_compressed;
}

/// Overwrites a working file. The SHA-256 at the end of a base snapshot is verified here if at all, and is left out of
/// the file, so that later readers do not compute it again.
class UnpackedFile final : public packing::Sink {
 public:
  UnpackedFile(base::File& file, const FetchJob& job, bool& write_failed)
      : file_(file), item_(job.item), write_failed_(write_failed) {
    if (!item_.is_chunk() && needs_sha256(job)) hash_.emplace();
  }

  base::Result<> write(base::BytesView bytes) override {
    if (!item_.is_chunk()) {
      if (item_.bytes < bolt::Sha256::kSize || size_ + stored_hash_.size() + bytes.size() > item_.bytes)
        return wrong_snapshot();
      const base::BytesView content = bytes.substr(0, item_.bytes - bolt::Sha256::kSize - size_);
      stored_hash_ += bytes.substr(content.size());
      if (hash_) hash_->add(content);
      bytes = content;
    }
    size_ += bytes.size();
    return noted(file_.write_at(size_ - bytes.size(), bytes));
  }

  base::Result<> finish() override {
    if (!item_.is_chunk() && stored_hash_.size() != bolt::Sha256::kSize) return wrong_snapshot();
    if (hash_ && !std::ranges::equal(hash_->digest(), stored_hash_)) return wrong_snapshot();
    return noted(file_.truncate(size_));
  }

 private:
  base::Result<> noted(base::Result<> written) {
    write_failed_ = !written;
    return written;
  }

  base::File& file_;
  const Item& item_;
  bool& write_failed_;
  std::uint64_t size_ = 0;
  std::optional<bolt::Sha256> hash_;
  base::Bytes stored_hash_;
};

base::Result<> verify_fetched_snapshot(base::Env& env, const Item& item, const std::string& path) {
  const auto database = exchange::Import::open(env, path);
  if (!database || (*database)->facts().consistent_index != item.end.index) return wrong_snapshot();
  return {};
}

base::Result<> verify_fetched_chunk(base::Env& env, const FetchJob& job, FetchedObject& fetched) {
  const auto check_request = [&job](std::uint64_t request) -> base::Result<> {
    if (job.previous_request.value_or(request) == request) return {};
    return base::Error(packing::Errc::kDamaged, "it has another history than the entries before it");
  };
  const auto check_entry = [&](const EntryHead& head, base::BytesView) {
    return head.index == job.previous_index ? check_request(head.request()) : base::Result<>();
  };
  if (job.item.after == job.previous_index && job.item.request_before != 0)
    ETCDPP_TRY(check_request(job.item.request_before));
  ETCDPP_ASSIGN(auto file, env.open(fetched.path, base::OpenMode::kReadOnly));
  ETCDPP_ASSIGN(fetched.moments, read_chunk(std::move(file), job.item, check_entry));
  return {};
}

}  // namespace

Fetcher::Fetcher(Options options) : options_(std::move(options)), stores_(options_.threads) {
  for (auto& handles : stores_)
    for (const auto& store : options_.stores) handles.push_back(store->clone([this] { return cancelled_.load(); }));
}

Fetcher::~Fetcher() {
  for (unsigned thread = 0; thread < options_.threads; ++thread)
    static_cast<void>(options_.env.remove(working_file(thread)));
}

base::Result<> Fetcher::run(std::span<const FetchJob> jobs, const Consumer& consume) {
  if (jobs.empty()) return {};
  std::vector<FetchedObject> results(options_.threads);
  base::Result<bool> go_on = true;
  const auto prepare = [&](std::size_t job, unsigned thread) { results[thread] = fetch(jobs[job], thread); };
  const auto finish = [&](std::size_t job, unsigned thread) -> base::Result<> {
    go_on = consume(jobs[job].item, results[thread]);
    if (go_on && *go_on) return {};
    cancel();
    return base::Error(objects::Errc::kCancelled);
  };
  const base::OrderedWork work{.jobs = jobs.size(), .prepare = prepare, .finish = finish};
  if (!work.run(options_.threads)) cancelled_ = false;
  if (!go_on) return go_on.error();
  return {};
}

FetchedObject Fetcher::fetch(const FetchJob& job, unsigned thread) {
  FetchedObject fetched{.path = working_file(thread)};
  fetched.status = download(job, *stores_[thread][job.item.store], fetched);
  if (fetched.status)
    fetched.status = job.item.is_chunk() ? verify_fetched_chunk(options_.env, job, fetched)
                                         : verify_fetched_snapshot(options_.env, job.item, fetched.path);
  return fetched;
}

base::Result<> Fetcher::download(const FetchJob& job, objects::Store& store, FetchedObject& fetched) const {
  const auto file = options_.env.open(fetched.path, base::OpenMode::kCreate);
  fetched.failed_locally = !file;
  if (!file) return file.error();
  UnpackedFile sink(**file, job, fetched.failed_locally);
  std::uint64_t reported = 0;
  const auto report = [&](std::uint64_t done, std::uint64_t /*size*/) {
    options_.progress(done - std::exchange(reported, done));
  };
  return store.get(path_of(options_.timeline, job.item), *packing::unpack(options_.identities, sink), report);
}

}  // namespace etcdpp::archive
