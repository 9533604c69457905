#pragma once

#include <string>
#include <vector>

#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/result.h>
#include <etcdpp/objects/store.h>
#include <etcdpp/packing/age_keys.h>

namespace etcdpp::ctl {

/// Whether the address is in a bucket, or is that of a compressed or encrypted file.
bool needs_unpacking(const std::string& address);

/// A plain copy of such a snapshot. A bbolt database can only be read from a file.
struct UnpackedSnapshot {
  /// The object. Of a series (SnapshotPlace), this is the newest.
  std::string address;
  std::string path;

  /// Makes an error about the copy name the object.
  base::Error about_object(base::Error error) const;
};

/// Streams the snapshot into a new file in `directory`, which the caller removes.
/// Errors: those of the store and of packing, with the address and with advice.
base::Result<UnpackedSnapshot> unpack_snapshot(const std::string& address,
                                               const std::vector<packing::Identity>& identities,
                                               const objects::StoreOptions& options, const std::string& directory,
                                               base::ProgressBar& progress);

}  // namespace etcdpp::ctl
