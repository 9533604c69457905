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
  /// Reads the files again, and tells which of them are usable.
  std::vector<TlsFileState> states();

 private:
  /// The files of one part of the credentials.
  struct Source {
    /// What they had when they were last read, or why they could not be read.
    std::vector<std::string> seen;
    bool usable = true;
    /// How many broken blocks the content in force has. More of them are the sign of a half-written file.
    std::size_t broken = 0;
  };

  /// Each of these changes one part of `next` if its files have changed, and returns whether they have.
  base::Result<bool> read_identity(const TlsFile& certificate, const TlsFile& key, Source& source,
                                   std::shared_ptr<const Identity>& part);
  base::Result<bool> read_trusted(Credentials& next) ETCDPP_WITH_LOCK(mutex_);
  base::Result<bool> read_revoked(Credentials& next) ETCDPP_WITH_LOCK(mutex_);
  /// Decides whether a content with these omissions comes into force, and warns about them if it does.
  base::Result<> accept(const Omissions& omissions, bool replaces, Source& source);
  base::Result<> publish(Credentials next) ETCDPP_WITH_LOCK(mutex_);
  void warn_about(const Certificates& certificates, const TlsFile& file);

  const std::shared_ptr<const TlsSettings> settings_;
  base::Logger& logger_;
  std::mutex mutex_;
  std::shared_ptr<const Credentials> present_ ETCDPP_GUARDED_BY(mutex_);
  Source own_ ETCDPP_GUARDED_BY(mutex_);
  Source own_as_client_ ETCDPP_GUARDED_BY(mutex_);
  Source trusted_ ETCDPP_GUARDED_BY(mutex_);
  Source revoked_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::net
