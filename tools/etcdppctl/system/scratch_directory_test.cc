#include "scratch_directory.h"

#include <doctest/doctest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <string>

#include "temporary_folder.h"

namespace etcdpp::ctl {

TEST_CASE("scratch directory: a signal just before its end still ends the process") {
  const std::string result = own_temporary_path();
  const pid_t child = ::fork();
  if (child == 0) {
    if (const auto scratch = ScratchDirectory::create({.result = result, .name = "work"})) std::raise(SIGTERM);
    ::_exit(0);
  }
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(WTERMSIG(status) == SIGTERM);
  CHECK_FALSE(base::posix_env().exists(result + ".work"));
}

}  // namespace etcdpp::ctl
