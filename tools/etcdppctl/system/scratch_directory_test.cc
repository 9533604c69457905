#include "scratch_directory.h"

#include <doctest/doctest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <string>

namespace etcdpp::ctl {
namespace {

/// Runs `work` in a new process. Returns the signal that has ended it, once its own children have ended too.
int ending_signal(const std::function<void()>& work) {
  std::array<int, 2> ends{};
  REQUIRE(::pipe(ends.data()) == 0);
  const pid_t child = ::fork();
  if (child == 0) {
    ::dup2(ends[1], STDOUT_FILENO);
    for (const int signal : {SIGTERM, SIGHUP}) std::signal(signal, SIG_DFL);
    work();
    ::_exit(0);
  }
  ::close(ends[1]);
  for (char byte = 0; ::read(ends[0], &byte, 1) > 0;) continue;
  ::close(ends[0]);
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  return WIFSIGNALED(status) ? WTERMSIG(status) : 0;
}

struct ScratchPlace {
  std::unique_ptr<ScratchDirectory> filled() const {
    auto scratch = ScratchDirectory::create({.result = result, .name = "work"}).value();
    env.make_directories(scratch->path() + "/new/member").value();
    return scratch;
  }
  std::vector<std::string> left() const { return env.list(parent.path()).value(); }

  base::Env& env = base::posix_env();
  const base::TemporaryDirectory parent =
      base::TemporaryDirectory::create(env, base::temporary_stem("scratch"), "").value();
  const std::string result = parent.path() + "/result";
};

}  // namespace

TEST_CASE_FIXTURE(ScratchPlace, "scratch directory: no signal leaves it behind") {
  for (const int signal : {SIGTERM, SIGHUP, SIGKILL}) {
    CHECK(ending_signal([&] {
            const auto scratch = filled();
            std::raise(signal);
          }) == signal);
    CHECK(left().empty());
  }
}

TEST_CASE_FIXTURE(ScratchPlace, "scratch directory: a signal waits until the result is published") {
  CHECK(ending_signal([&] {
          const auto scratch = filled();
          static_cast<void>(scratch->without_interruption([&] {
            std::raise(SIGTERM);
            return scratch->publish(scratch->path() + "/new");
          }));
          ::_exit(0);
        }) == SIGTERM);
  CHECK(left() == std::vector<std::string>{"result"});
  CHECK(env.exists(result + "/member"));
}

TEST_CASE_FIXTURE(ScratchPlace, "work directory: its child spares a later directory of the same name") {
  CHECK(ending_signal([&] {
          const auto work = base::WorkDirectory::create(result, "").value();
          work->remove_now();
          if (env.exists(result)) return;
          env.make_directories(result + "/other").value();
          std::raise(SIGKILL);
        }) == SIGKILL);
  CHECK(env.exists(result + "/other"));
}

TEST_CASE_FIXTURE(ScratchPlace, "interruption: a deferred signal takes effect at the end, or after the patience") {
  for (const bool is_stuck : {false, true}) {
    env.make_directories(result).value();
    CHECK(ending_signal([&] {
            const Interruption outer([&] { ::rmdir(result.c_str()); });
            Interruption inner([] {});
            inner.defer(std::chrono::seconds(1));
            std::raise(SIGTERM);
            if (is_stuck) ::sleep(60);
            if (is_stuck) ::_exit(0);
          }) == SIGTERM);
    CHECK(left().empty());
  }
}

}  // namespace etcdpp::ctl
