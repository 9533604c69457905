#include "scrub_thread.h"

#include <utility>

#include <etcdpp/member/loops/log_pace.h>

namespace etcdpp::server {

ScrubThread::ScrubThread(Member& member, base::Env& env,
                         std::function<void(scrub::Part, const base::Error&)> on_finding,
                         std::function<void()> on_clean_pass)
    : state_(member.state()),
      interval_(member.config().scrub_interval),
      scrubber_({
          .env = env,
          .clock = member.clock(),
          .logger = member.basics().logger,
          .data_dir = member.config().effective_data_dir(),
          .wal_dir = member.config().effective_wal_dir(),
          .interval = interval_,
          .database = [&member] { return member.storage().database(); },
          .needed_segments = [&member] { return member.wal_loop().locked_segments(); },
          .log_is_slow = [&member,
                          pace = LogPace()]() mutable { return pace.is_slow(member.storage().present_sync()); },
          .rest = [this](base::Duration time) { return thread_.sleep(time); },
          .on_finding = std::move(on_finding),
          .on_clean_pass = std::move(on_clean_pass),
      }) {}

base::Result<> ScrubThread::start() {
  return thread_.start([this] { scrubber_.run(); });
}

void ScrubThread::stop() {
  thread_.join();
}

void ScrubThread::collect(Families& families) const {
  const scrub::Scrubber::Stats now = scrubber_.stats();
  const auto seconds = [](base::Duration time) { return std::chrono::duration<double>(time).count(); };
  families.gauge("etcdpp_scrub_age_seconds", "Time since the last whole scrub, or since the data directory was made.",
                 seconds(now.age));
  families.gauge("etcdpp_scrub_interval_seconds", "The value of --scrub-interval.", seconds(interval_));
  families.gauge("etcdpp_scrub_damaged", "1 from a finding of the scrub until the files are found intact.",
                 now.damaged && state_.damaged);
  families.counter("etcdpp_scrub_passes_total", "Whole scrubs of database and log.", static_cast<double>(now.passes));
  families.counter("etcdpp_scrub_read_bytes_total", "Bytes that the scrub has read from the disk.",
                   static_cast<double>(now.read_bytes));
  families.counter("etcdpp_scrub_findings_total", "Damage that the scrub has found and confirmed.",
                   static_cast<double>(now.findings));
}

}  // namespace etcdpp::server
