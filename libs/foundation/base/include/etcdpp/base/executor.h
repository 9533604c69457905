#pragma once

#include <functional>

#include <etcdpp/base/clock.h>

namespace etcdpp::base {

using Task = std::move_only_function<void()>;

/// A thread that owns some objects, as other threads see it. They can only ask it to run a function.
///
/// In the daemon, this is an IoThread. The simulator and the unit tests use executors that they step by hand.
class Executor {
 public:
  virtual ~Executor() = default;
  /// Runs `task` in the owning thread, in the order of posting. It never runs during this call. Threads: any.
  virtual void post(Task task) = 0;
  /// Whether the caller is in the owning thread.
  virtual bool is_current() const = 0;
  /// The monotonic time. It is read once per turn of the loop, so it may lag a little behind the clock.
  virtual Instant now() const = 0;
};

}  // namespace etcdpp::base
