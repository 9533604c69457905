#include "unpacked_snapshot.h"

#include <filesystem>
#include <utility>

#include <etcdpp/base/text.h>
#include <etcdpp/objects/errc.h>
#include <etcdpp/packing/errc.h>
#include <etcdpp/packing/file_sink.h>
#include <etcdpp/packing/packing.h>
#include <etcdpp/recovery/errc.h>

#include "snapshot_place.h"

namespace etcdpp::ctl {
namespace {

base::Result<std::string> newest_of_series(objects::Store& store) {
  ETCDPP_ASSIGN(const auto series, list_series(store));
  if (!series.empty()) return series.back().name;
  return base::Error(objects::Errc::kNotFound,
                     store.address("") + " has no snapshot that `snapshot save` has named; name the object itself");
}

base::Error with_advice(const base::Error& error, const std::string& address) {
  if (error.code == packing::Errc::kNoIdentity)
    return {error.code, address + ": " + error.context + "; name the file with the secret key in --identity"};
  if (error.code == packing::Errc::kDamaged)
    return {error.code, address + ": " + error.context + "; use another snapshot"};
  if (error.code == objects::Errc::kChanged) return {error.code, error.context + "; run the command again"};
  if (error.code == objects::Errc::kNotFound)
    return error.with_next_step("For the newest snapshot below a prefix, end the address with /");
  return error;
}

}  // namespace

bool needs_unpacking(const std::string& address) {
  if (objects::is_url(address)) return true;
  if (std::error_code unknown; !std::filesystem::is_regular_file(address, unknown)) return false;
  const auto file = base::posix_env().open(address, base::OpenMode::kReadOnly);
  base::Bytes beginning(packing::kMagicBytes, '\0');
  return file && (*file)->read_at(0, beginning.data(), beginning.size()) && packing::is_packed(beginning);
}

base::Error UnpackedSnapshot::about_object(base::Error error) const {
  std::string& text = error.context;
  if (error.code == recovery::Errc::kWrongHash || error.code == recovery::Errc::kDamaged)
    text += " (mvccdump needs a plain file, which `age -d` and `zstd -d` make)";
  text = base::replaced(std::move(text), path, address);
  return error;
}

base::Result<UnpackedSnapshot> unpack_snapshot(const std::string& address,
                                               const std::vector<packing::Identity>& identities,
                                               const objects::StoreOptions& options, const std::string& directory,
                                               base::ProgressBar& progress) {
  ETCDPP_ASSIGN(SnapshotPlace place, open_snapshot_place(address, options));
  if (place.name.empty()) {
    ETCDPP_ASSIGN(place.name, newest_of_series(*place.store));
  }
  UnpackedSnapshot snapshot{place.store->address(place.name), directory + "/unpacked.db"};
  ETCDPP_ASSIGN(const auto file, base::posix_env().open(snapshot.path, base::OpenMode::kCreateNew));
  packing::FileSink sink(*file);
  progress.begin("fetching", 0);
  const auto fetched =
      place.store->get(place.name, *packing::unpack(identities, sink),
                       [&progress](std::uint64_t done, std::uint64_t size) { progress.set(done, size); });
  progress.clear();
  if (!fetched) return with_advice(fetched.error(), snapshot.address);
  return snapshot;
}

}  // namespace etcdpp::ctl
