#include <doctest/doctest.h>

#include <string>

#include <etcdpp/base/progress_bar.h>

namespace etcdpp::base {

TEST_CASE("progress bar: it is shown when work takes long, with rate and time, and goes") {
  ManualClock clock;
  std::string shown;
  {
    ProgressBar bar(clock, [&](BytesView bytes) { shown += bytes; });
    bar.begin("reading", 100'000'000);
    for (int i = 0; i < 4; ++i) bar.add(2'000'000);
    CHECK(shown.empty());
    clock.advance(std::chrono::seconds(1));
    bar.add(42'000'000);
    CHECK(shown == "\rreading [##########..........] 50 %  50 MB, 50 MB/s, 1 s left\x1b[K");
    shown.clear();
    bar.add(1'000'000);
    CHECK_MESSAGE(shown.empty(), "it changes at most ten times per second");
    clock.advance(std::chrono::seconds(1));
    bar.set(200'000'000, 100'000'000);
    CHECK_MESSAGE(shown.find(" 99 %  200 MB, 100 MB/s\x1b") != std::string::npos, "the total was only an estimate");
  }
  CHECK(shown.ends_with("\r\x1b[K"));
}

TEST_CASE("progress bar: without a total there is no percentage, and each part has its own rate") {
  ManualClock clock;
  std::string shown;
  ProgressBar bar(clock, [&](BytesView bytes) { shown += bytes; });
  bar.begin("reading", 10'000'000);
  clock.advance(std::chrono::seconds(9));
  bar.begin("writing", 0);
  clock.advance(std::chrono::seconds(1));
  bar.add(3'000'000);
  CHECK(shown == "\rwriting  3.0 MB, 3.0 MB/s\x1b[K");
  shown.clear();
  clock.advance(std::chrono::seconds(1));
  bar.set(3'000'000, 30'000'000'000);
  CHECK(shown.empty());
  bar.set(4'000'000, 30'000'000'000);
  CHECK(shown.find("2.0 MB/s, 4 h left") != std::string::npos);
}

TEST_CASE("progress bar: without a sink it does nothing") {
  ManualClock clock;
  ProgressBar none, empty(clock, {});
  for (ProgressBar* bar : {&none, &empty}) {
    bar->begin("reading", 1);
    bar->add(1u << 30);
    bar->set(1u << 30, 2u << 30);
    bar->clear();
  }
}

}  // namespace etcdpp::base
