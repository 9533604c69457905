#include <etcdpp/api/call/detour.h>

#include <doctest/doctest.h>

namespace etcdpp::server {
namespace {

constexpr std::string_view kPutPath = "/etcdserverpb.KV/Put";

bool tells_cause(const net::Status& status) {
  CHECK(status.code == net::StatusCode::kUnavailable);
  return status.message.contains("the disk of this member is full");
}

TEST_CASE("detour: a write of the Go client goes elsewhere, and gets the cause if it keeps coming back") {
  Detour detour;
  for (unsigned attempt = 1; attempt < Detour::kAttempts; ++attempt)
    CHECK(detour.answer(kPutPath, "a", true, {}).message == "there is no connection available");
  CHECK(tells_cause(detour.answer(kPutPath, "a", true, {})));
  CHECK_FALSE(tells_cause(detour.answer(kPutPath, "a", true, {})));
}

TEST_CASE("detour: equal writes with pauses between them are different writes") {
  Detour detour;
  base::Instant now{};
  for (unsigned write = 0; write < 3 * Detour::kAttempts; ++write) {
    now += 2 * Detour::kLongestPause;
    CHECK_FALSE(tells_cause(detour.answer(kPutPath, "a", true, now)));
  }
}

TEST_CASE("detour: reads and other clients get the cause at once") {
  Detour detour;
  CHECK(tells_cause(detour.answer("/etcdserverpb.KV/Range", "a", true, {})));
  CHECK(tells_cause(detour.answer(kPutPath, "a", false, {})));
}

}  // namespace
}  // namespace etcdpp::server
