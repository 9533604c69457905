#pragma once

#include <cstdint>
#include <string_view>

#include <etcdpp/base/result.h>

namespace etcdpp::config {

/// When the log file is replaced by a new one, and what becomes of the old ones (`--log-rotation-config-json`).
///
/// The old files of `etcd.log` are named `etcd-2026-03-01T12-00-00.000.log`, as etcd names them, so each program
/// continues the series of the other one.
struct LogRotation {
  std::uint64_t max_size_bytes = std::uint64_t{100} << 20U;
  std::int64_t max_age_days = 0;  ///< of old files, by the time in their names; 0: no limit
  std::int64_t max_backups = 0;   ///< the number of old files; 0: no limit
  bool local_time = false;        ///< names have the local time instead of UTC
  bool compress = false;          ///< old files become `….log.gz`
};

/// Reads `{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}`. As in etcd, keys may
/// be missing or have any case, unknown ones are ignored, and a size of 0 means 100 MiB. Errors: kInvalidConfig.
base::Result<LogRotation> parse_log_rotation(std::string_view json);

}  // namespace etcdpp::config
