#pragma once

#include <cstddef>
#include <functional>

#include <etcdpp/base/result.h>

namespace etcdpp::base {

/// Numbered jobs that are prepared in parallel, and finished one at a time in the order of their numbers.
///
/// The thread that has prepared a job also finishes it, so the job's data are still in that processor's cache. Both
/// functions get the number of their thread, with which they can find a buffer of their own.
struct OrderedWork {
  std::size_t jobs = 0;
  std::function<void(std::size_t job, unsigned thread)> prepare;
  std::function<Result<>(std::size_t job, unsigned thread)> finish;

  /// Runs all jobs in up to `threads` threads, of which the caller's is one. It uses fewer if the system refuses some.
  /// The result is the first error of `finish`, after which no further job is finished.
  Result<> run(unsigned threads) const;
};

}  // namespace etcdpp::base
