#include "packed_save.h"

#include <utility>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/work_directory.h>
#include <etcdpp/objects/errc.h>
#include <etcdpp/packing/file_sink.h>
#include <etcdpp/packing/packing.h>
#include <etcdpp/recovery/arriving_hash.h>
#include <etcdpp/recovery/snapshot_file.h>

#include "snapshot_place.h"
#include "system/interruption.h"

namespace etcdpp::ctl {
namespace {

/// The way of a snapshot's bytes from the member to the store.
class Transfer {
 public:
  /// `copy` may be null.
  Transfer(packing::Sink& packer, base::File* copy, const Interruption& interruption, base::ProgressBar& progress)
      : packer_(packer), copy_(copy), interruption_(interruption), progress_(progress) {
    if (copy != nullptr) copier_.emplace(*copy);
    progress.begin("saving", 0);
  }

  base::Result<> add(const etcdserverpb::SnapshotResponse& part) {
    if (!part.version().empty()) version_ = part.version();
    hash_.add(part.blob());
    if (copier_) ETCDPP_TRY(copier_->write(part.blob()));
    ETCDPP_TRY(packer_.write(part.blob()));
    size_ += part.blob().size();
    return tell(size_, size_ + part.remaining_bytes());
  }

  /// Returns the version of the server.
  base::Result<std::string> finish() {
    ETCDPP_TRY(hash_.check());
    if (copy_ != nullptr) {
      progress_.begin("checking", size_);
      ETCDPP_ASSIGN(const auto file, recovery::SnapshotFile::open(base::posix_env(), copy_->path()));
      ETCDPP_TRY(file->facts([this](std::uint64_t done, std::uint64_t total) { return tell(done, total); }));
    }
    ETCDPP_TRY(packer_.finish());
    progress_.clear();
    return version_;
  }

 private:
  base::Result<> tell(std::uint64_t done, std::uint64_t total) {
    progress_.set(done, total);
    if (interruption_.happened()) return base::Error(objects::Errc::kCancelled);
    return {};
  }

  packing::Sink& packer_;
  base::File* const copy_;
  const Interruption& interruption_;
  base::ProgressBar& progress_;
  std::optional<packing::FileSink> copier_;
  recovery::ArrivingHash hash_;
  std::uint64_t size_ = 0;
  std::string version_;
};

base::Result<> delete_before(objects::Store& store, std::int64_t wall_milliseconds, const PackedSave& save) {
  ETCDPP_ASSIGN(const auto series, list_series(store));
  for (const SeriesEntry& entry : series) {
    if (entry.wall_milliseconds >= wall_milliseconds) break;
    ETCDPP_TRY(store.remove(entry.name));
    save.on_deleted(store.address(entry.name));
  }
  return {};
}

}  // namespace

base::Result<> save_packed(client::Client& client, const client::CallOptions& how, const PackedSave& save,
                           base::ProgressBar& progress) {
  std::unique_ptr<base::WorkDirectory> work;
  std::unique_ptr<base::File> copy;
  if (save.check) {
    ETCDPP_ASSIGN(work, base::WorkDirectory::create(base::temporary_stem("etcdppctl"), ".check"));
    ETCDPP_ASSIGN(copy, base::posix_env().open(work->path() + "/snapshot.db", base::OpenMode::kCreateNew));
  }
  Interruption interruption([&work] {
    if (work) work->remove_now();
  });
  // The upload is taken back first, unless the command is stuck.
  interruption.defer(std::chrono::seconds(10));
  const objects::StoreOptions options{.cancelled = [&interruption] { return interruption.happened(); }};
  ETCDPP_ASSIGN(const SnapshotPlace place, open_snapshot_place(save.address, options));
  if (save.delete_older_than && !place.name.empty())
    return base::Error(objects::Errc::kBadName, "--delete-older-than needs an address that ends with /");
  const std::int64_t now = base::SystemClock().wall_milliseconds();
  const std::string name = place.name.empty() ? name_in_series(now, !save.recipients.empty()) : place.name;

  ETCDPP_ASSIGN(const auto object, place.store->put(name));
  ETCDPP_ASSIGN(const auto packer, packing::pack(save.recipients, *object));
  Transfer transfer(*packer, copy.get(), interruption, progress);
  ETCDPP_TRY(client.snapshot([&transfer](const auto& part) { return transfer.add(part); }, how));
  ETCDPP_ASSIGN(const std::string version, transfer.finish());
  save.on_saved(place.store->address(name), version);

  if (!save.delete_older_than) return {};
  const auto age = std::chrono::ceil<std::chrono::milliseconds>(*save.delete_older_than);
  return delete_before(*place.store, now - age.count(), save);
}

}  // namespace etcdpp::ctl
