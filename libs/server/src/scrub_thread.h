#pragma once

#include <functional>

#include <etcdpp/member/member.h>
#include <etcdpp/member/ports/low_priority_threads.h>
#include <etcdpp/metrics/families.h>
#include <etcdpp/scrub/scrubber.h>

namespace etcdpp::server {

/// Runs the scrub of a member (--scrub-interval) in a thread of low priority.
///
/// Threads: start() and stop() in that of the owner; collect() in any. Ownership: the member must outlive it.
class ScrubThread {
 public:
  /// The callbacks run in the new thread.
  ScrubThread(Member& member, base::Env& env, std::function<void(scrub::Part, const base::Error&)> on_finding,
              std::function<void()> on_clean_pass);
  ScrubThread(const ScrubThread&) = delete;
  ScrubThread& operator=(const ScrubThread&) = delete;
  ~ScrubThread() { stop(); }

  base::Result<> start();
  /// Waits for the slice that is being read. It can be called again.
  void stop();
  void collect(Families& families) const;

 private:
  const MemberState& state_;
  const base::Duration interval_;
  scrub::Scrubber scrubber_;
  LowPriorityThreads thread_{"scrub"};
};

}  // namespace etcdpp::server
