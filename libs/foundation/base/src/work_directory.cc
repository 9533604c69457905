#include <etcdpp/base/work_directory.h>

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <ranges>

namespace etcdpp::base {
namespace {

/// The child enters the directory instead of using its path, which a later command may already have reused.
[[noreturn]] void run_cleaner(int owner, int directory, const std::string& name) {
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) std::signal(number, SIG_IGN);
  ::setsid();
  if (::fchdir(directory) != 0 || ::dup2(owner, STDIN_FILENO) < 0) ::_exit(1);
  ::closefrom(STDERR_FILENO + 1);
  const auto remove = [](const std::string& entry) { return posix_env().remove_tree(entry).has_value(); };
  for (char byte = 0;;) {
    const bool owner_lives = ::read(STDIN_FILENO, &byte, 1) == 1;
    const auto entries = posix_env().list(".");
    if (entries && std::ranges::all_of(*entries | std::views::reverse, remove)) ::rmdir(("../" + name).c_str());
    if (!owner_lives) ::_exit(0);
    ::send(STDIN_FILENO, &byte, 1, MSG_NOSIGNAL);
  }
}

}  // namespace

std::string temporary_stem(std::string_view program) {
  const char* const named = std::getenv("TMPDIR");
  const std::string parent = named != nullptr && *named != '\0' ? named : "/tmp";
  return parent + "/" + std::string(program) + "-" + std::to_string(::getpid());
}

Result<std::unique_ptr<WorkDirectory>> WorkDirectory::create(const std::string& stem, std::string_view suffix) {
  ETCDPP_ASSIGN(TemporaryDirectory made, TemporaryDirectory::create(posix_env(), stem, suffix));
  const std::string path = made.path();
  std::unique_ptr<WorkDirectory> work(new WorkDirectory(std::move(made)));
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return errno_error(errno, "socketpair");
  work->socket_ = ends[1];
  const int directory = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory >= 0) work->cleaner_ = ::fork();
  if (work->cleaner_ == 0) run_cleaner(ends[0], directory, path.substr(path.rfind('/') + 1));
  const int failure = errno;
  ::close(ends[0]);
  if (directory >= 0) ::close(directory);
  if (work->cleaner_ < 0) return errno_error(failure, path + ": starting the process that removes it");
  return work;
}

WorkDirectory::~WorkDirectory() {
  directory_.reset();
  if (cleaner_ > 0 && ::kill(cleaner_, SIGKILL) == 0) ::waitpid(cleaner_, nullptr, 0);
  if (socket_ >= 0) ::close(socket_);
}

void WorkDirectory::remove_now() const {
  if (char byte = 0; ::send(socket_, &byte, 1, MSG_NOSIGNAL) == 1) ::recv(socket_, &byte, 1, 0);
}

}  // namespace etcdpp::base
