#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/log_rotation.h>

namespace etcdpp::config {

/// A log file that is renamed and begun anew before it exceeds its size. A line is never divided between two files.
///
/// A thread of its own deletes and compresses the old files, at the start and after each rotation, so no writer waits
/// for that. It touches only files that have the names of this series. If a rotation fails, the lines go on to the
/// present file, and the next attempt is a second later.
///
/// Threads: one at a time calls make_room(). Ownership: the clock must outlive this object.
class RotatingFile {
 public:
  /// Appends to the file, which is created with its directory if it is absent. Errors: kLogOutput.
  static base::Result<std::unique_ptr<RotatingFile>> open(const std::string& path, const LogRotation& rotation,
                                                          const base::Clock& clock);
  /// Gives up a compression that is in progress. The next start repeats it.
  ~RotatingFile();
  RotatingFile(const RotatingFile&) = delete;
  RotatingFile& operator=(const RotatingFile&) = delete;

  /// Rotates if necessary, and returns the descriptor to which the caller appends `bytes` bytes.
  int make_room(std::size_t bytes);

 private:
  RotatingFile(const std::string& path, const LogRotation& rotation, const base::Clock& clock);
  bool rotate(std::int64_t now);
  /// "2026-03-01T12-00-00.000". The order of these texts is that of the times.
  std::string stamp(std::int64_t wall_milliseconds) const;
  void keep_tidy();
  void tidy_up(std::int64_t now);
  base::Result<> compress(const std::string& from);

  const std::string path_;
  const std::string directory_;
  const std::string prefix_;     // of the names of old files: "etcd-"
  const std::string extension_;  // ".log"
  const LogRotation rotation_;
  const base::Clock& clock_;
  int descriptor_ = -1;
  std::uint64_t size_ = 0;
  std::int64_t next_attempt_ = 0;
  std::int64_t newest_stamp_ = 0;

  std::mutex mutex_;  // guards untidy_since_
  std::condition_variable changed_;
  std::int64_t untidy_since_ = 0;  // the time of a rotation that the thread has not seen yet, or 0
  std::atomic<bool> stopping_ = false;
  std::thread thread_;
};

}  // namespace etcdpp::config
