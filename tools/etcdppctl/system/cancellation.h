#pragma once

#include <string>
#include <thread>

#include "interruption.h"

namespace etcdpp::ctl {

/// For work that must undo something at a server when it is interrupted. SIGINT, SIGTERM and SIGHUP ask it to end. If
/// it has not ended after ten seconds, because it waits for something else, the signal ends the process.
///
/// It has the only Interruption, and a thread of its own.
class Cancellation {
 public:
  /// If the process is ended, `temporary_file` is removed before. It may be empty.
  explicit Cancellation(std::string temporary_file);
  /// A signal that has come ends the process now.
  ~Cancellation();

  bool asked() const { return interruption_.happened(); }

 private:
  void watch(const std::stop_token& stop) const;
  void end_process() const;

  const std::string temporary_file_;
  Interruption interruption_;
  std::jthread watcher_;  // last, so that it ends first
};

}  // namespace etcdpp::ctl
