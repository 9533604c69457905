#include "progress.h"

#include <doctest/doctest.h>

namespace etcdpp::ctl {

TEST_CASE("progress: waiting writes need an applied entry, and a timeout does not end the wait") {
  const ScrapedMetrics waiting{.applied_index = 7, .pending_proposals = 1};
  CHECK(writes_still_wait(waiting, waiting));
  CHECK(writes_still_wait(waiting, {.applied_index = 7, .failed_proposals = 1}));
  CHECK(writes_still_wait(waiting, {.applied_index = 7, .committed_index = 8}));
  CHECK(!writes_still_wait(waiting, {.applied_index = 8, .pending_proposals = 9}));
  CHECK(!writes_still_wait(waiting, {.applied_index = 7}));
  CHECK(!writes_still_wait({.applied_index = 7}, waiting));
}

}  // namespace etcdpp::ctl
