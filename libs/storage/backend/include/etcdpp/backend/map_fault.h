#pragma once

#include <string_view>

namespace etcdpp::backend {

/// Decides how a process ends when its mapped database cannot be read or is damaged.
///
/// The database is read through a memory mapping, so a failing device causes SIGBUS. Readers try each page before they
/// use it, and the handler turns a fault there into the error kCorrupt.
///
/// Within LMDB, a page that was damaged after it had been checked can still cause SIGBUS, SIGSEGV or a failed assertion.
/// The handler turns each of these into a message with the file, the page and the offset, as far as they are known, and
/// with what to do next.
/// All other faults go to the handler that was installed before.
///
/// The program installs it once, before it opens a database. The library alone does not change signal handlers.
struct MapFaultHandler {
  /// Receives the description of the fault. It is called in a signal handler, in the thread that caused the fault. That
  /// thread may be in the middle of reading or writing rows, but it holds no lock, so `tell` may use a logger. If
  /// `tell` is null, or has not returned within five seconds, one line is written to standard error instead. Then the
  /// process ends with `exit_status`.
  void (*tell)(std::string_view what) = nullptr;
  int exit_status = 1;
};

void install_map_fault_handler(const MapFaultHandler& handler = {});

}  // namespace etcdpp::backend
