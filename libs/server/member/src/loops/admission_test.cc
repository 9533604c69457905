#include <etcdpp/member/loops/admission.h>

#include <chrono>

#include <doctest/doctest.h>

namespace etcdpp::server {
namespace {

/// The window is filled by one write of connection 1.
struct FullAdmission {
  using Milliseconds = std::chrono::milliseconds;
  static constexpr std::size_t kMiB = 1U << 20;

  Admission::Ticket enqueue(std::uint64_t connection, std::size_t bytes, int timeout_ms = 7000) {
    REQUIRE(!admission.try_admit(connection, bytes, now));
    return admission.enqueue(connection, bytes, now + Milliseconds(timeout_ms), now);
  }
  bool decides(Admission::Ticket ticket, Admission::Verdict verdict) {
    const auto decision = admission.next(now);
    return decision && decision->ticket == ticket && decision->verdict == verdict;
  }

  base::Instant now{std::chrono::seconds(5)};
  Admission admission{AdmissionLimits{}, std::chrono::seconds(1)};
  Admission::Permit first = *admission.try_admit(1, 3 * kMiB, now);
};

TEST_CASE_FIXTURE(FullAdmission, "admission: the window follows what was applied lately, within its limits") {
  admission.release(first, /*applied=*/false, now);
  CHECK(admission.window_bytes(now) == 2 * kMiB);
  admission.release(*admission.try_admit(1, 5 * kMiB, now), /*applied=*/true, now);
  now += Milliseconds(200);
  CHECK(admission.window_bytes(now) == (5 * kMiB + Admission::kOverheadBytes) / 2);
  admission.release(*admission.try_admit(1, 40 * kMiB, now), /*applied=*/true, now);
  CHECK(admission.window_bytes(now) == 16 * kMiB);
  CHECK(admission.window_bytes(now + Milliseconds(250)) == kMiB);
  CHECK(admission.in_flight_bytes() == 0);
}

TEST_CASE_FIXTURE(FullAdmission, "admission: distance widens the window, but the latency of a backlog does not") {
  const auto window_after_writes_of = [&](int latency_ms) {
    for (int i = 0; i < 20; ++i) {
      const Admission::Permit permit = *admission.try_admit(2, 100, now);
      now += Milliseconds(latency_ms);
      admission.release(permit, /*applied=*/true, now);
    }
    return admission.window_bytes(now);
  };
  CHECK(window_after_writes_of(2) == kMiB);
  CHECK(window_after_writes_of(100) == kMiB);
  admission.release(first, /*applied=*/false, now);
  CHECK(window_after_writes_of(100) == 2 * kMiB);
  CHECK(window_after_writes_of(2) == kMiB);
}

TEST_CASE_FIXTURE(FullAdmission, "admission: small writes pass a full window, but not their own connection's queue") {
  enqueue(1, kMiB);
  enqueue(1, 10);
  int passed = 0;
  while (admission.try_admit(2, 512, now)) ++passed;
  CHECK(passed == 256);
}

TEST_CASE_FIXTURE(FullAdmission, "admission: a quiet connection goes before a loader") {
  const auto loader = enqueue(1, kMiB);
  const auto quiet = enqueue(2, 100'000);
  CHECK(!admission.next(now));
  admission.release(first, /*applied=*/true, now);
  CHECK(decides(quiet, Admission::Verdict::kAdmit));
  CHECK(decides(loader, Admission::Verdict::kAdmit));
}

TEST_CASE_FIXTURE(FullAdmission, "admission: a full queue refuses the newest write of the heaviest connection") {
  Admission::Ticket newest = 0;
  for (int i = 0; i < 255; ++i) newest = enqueue(1, kMiB);
  CHECK(!admission.next(now));
  enqueue(2, kMiB);
  CHECK(decides(newest, Admission::Verdict::kRefuse));
  CHECK(!admission.next(now));
}

TEST_CASE_FIXTURE(FullAdmission, "admission: a write that might just meet its deadline gives way only to a backlog") {
  const auto old = enqueue(1, kMiB, 1000);
  now += Milliseconds(400);
  SUBCASE("alone") {
    admission.release(first, /*applied=*/true, now);
    CHECK(decides(old, Admission::Verdict::kAdmit));
  }
  SUBCASE("with a backlog") {
    const auto fresh = enqueue(1, kMiB, 100);
    enqueue(1, 10 * kMiB);
    admission.release(first, /*applied=*/true, now);
    CHECK(decides(old, Admission::Verdict::kTooLate));
    CHECK(decides(fresh, Admission::Verdict::kAdmit));
  }
}

}  // namespace
}  // namespace etcdpp::server
