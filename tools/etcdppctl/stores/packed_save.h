#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/progress_bar.h>
#include <etcdpp/client/client.h>
#include <etcdpp/packing/age_keys.h>

namespace etcdpp::ctl {

/// What `snapshot save` does with a bucket or with recipients.
struct PackedSave {
  /// See SnapshotPlace.
  std::string address;
  std::vector<packing::Recipient> recipients;
  /// Keeps a plain copy in TMPDIR meanwhile, and checks all its pages before the object appears.
  bool check = false;
  /// Afterwards, older snapshots of the series are deleted.
  std::optional<std::chrono::nanoseconds> delete_older_than;
  /// This gets the address of the new object, and the version of the server, which may be empty.
  std::function<void(const std::string& address, const std::string& version)> on_saved;
  std::function<void(const std::string& address)> on_deleted;
};

/// Streams a snapshot of the client's member into a store. The object appears only if the SHA-256 of the snapshot is
/// right. A signal takes an unfinished upload back. Errors: those of the call, of the store, and of the checks.
base::Result<> save_packed(client::Client& client, const client::CallOptions& how, const PackedSave& save,
                           base::ProgressBar& progress);

}  // namespace etcdpp::ctl
