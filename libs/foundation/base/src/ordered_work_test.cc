#include <etcdpp/base/ordered_work.h>

#include <numeric>
#include <vector>

#include <doctest/doctest.h>

namespace etcdpp::base {

TEST_CASE("ordered work: jobs finish in order, in the thread that prepared them, until one fails") {
  for (const unsigned threads : {1U, 2U, 7U}) {
    for (const std::size_t failing : {0U, 150U, 300U}) {
      std::vector<std::size_t> prepared(threads);
      std::vector<std::size_t> finished;
      const OrderedWork work{.jobs = 300,
                             .prepare = [&](std::size_t job, unsigned thread) { prepared[thread] = job; },
                             .finish = [&](std::size_t job, unsigned thread) -> Result<> {
                               if (job == failing) return Error(std::make_error_code(std::errc::io_error));
                               finished.push_back(prepared[thread]);
                               return {};
                             }};
      CHECK(work.run(threads).has_value() == (failing == work.jobs));
      std::vector<std::size_t> wanted(failing);
      std::iota(wanted.begin(), wanted.end(), 0);
      CHECK(finished == wanted);
    }
  }
}

}  // namespace etcdpp::base
