#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/guarded.h>
#include <etcdpp/base/logger.h>

#include "credentials.h"

namespace etcdpp::net {

/// Keeps Credentials up to date with their files. It compares contents, not times or inodes, because Kubernetes swaps a
/// link to a directory. A certificate and its key change only together.
///
/// Threads: any that may wait for the disk.
class CredentialFiles {
 public:
  CredentialFiles(std::shared_ptr<const TlsSettings> settings, base::Logger& logger);

  /// Reads the files for the first time.
  base::Result<> load();
  /// Reads the files again. For those that are unusable now, the result has their last good content.
  std::shared_ptr<const Credentials> present();

 private:
  /// What the files of one part had when they were last read, or why they could not be read.
  using Seen = std::vector<std::string>;

  /// Each of these changes one part of `next` if its files have changed, and returns whether they have.
  base::Result<bool> read_identity(const TlsFile& certificate, const TlsFile& key, Seen& seen,
                                   std::shared_ptr<const Identity>& part);
  base::Result<bool> read_trusted(Credentials& next) ETCDPP_WITH_LOCK(mutex_);
  base::Result<bool> read_revoked(Credentials& next) ETCDPP_WITH_LOCK(mutex_);
  base::Result<> publish(Credentials next) ETCDPP_WITH_LOCK(mutex_);
  void warn_about(const Certificates& certificates, const TlsFile& file);

  const std::shared_ptr<const TlsSettings> settings_;
  base::Logger& logger_;
  std::mutex mutex_;
  std::shared_ptr<const Credentials> present_ ETCDPP_GUARDED_BY(mutex_);
  Seen own_ ETCDPP_GUARDED_BY(mutex_);
  Seen own_as_client_ ETCDPP_GUARDED_BY(mutex_);
  Seen trusted_ ETCDPP_GUARDED_BY(mutex_);
  Seen revoked_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::net
