#include "work_directory.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>

#include <etcdpp/objects/store.h>

namespace etcdpp::history {
namespace {

[[noreturn]] void remove_when_closed(int read_end, const std::string& path) {
  ::setsid();
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) std::signal(number, SIG_IGN);
  char byte = 0;
  while (::read(read_end, &byte, 1) < 0 && errno == EINTR) continue;
  ::_exit(base::posix_env().remove_tree(path) ? 0 : 1);
}

}  // namespace

base::Result<std::shared_ptr<WorkDirectory>> WorkDirectory::create() {
  const std::string parent = objects::environment_variable("TMPDIR");
  const std::string stem = (parent.empty() ? "/tmp" : parent) + "/etcdpp-" + std::to_string(::getpid());
  auto made = base::TemporaryDirectory::create(base::posix_env(), stem, ".history");
  if (!made) return made.error().with_next_step("name another directory in TMPDIR");
  std::shared_ptr<WorkDirectory> work(new WorkDirectory(*std::move(made)));
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return base::errno_error(errno, "pipe");
  work->pipe_ = ends[1];
  work->cleaner_ = ::fork();
  if (work->cleaner_ == 0) {
    ::close(ends[1]);
    remove_when_closed(ends[0], work->path());
  }
  const int fork_errno = errno;
  ::close(ends[0]);
  if (work->cleaner_ < 0) return base::errno_error(fork_errno, "fork");
  return work;
}

WorkDirectory::~WorkDirectory() {
  directory_.reset();
  if (cleaner_ > 0 && ::kill(cleaner_, SIGKILL) == 0) ::waitpid(cleaner_, nullptr, 0);
  if (pipe_ >= 0) ::close(pipe_);
}

}  // namespace etcdpp::history
