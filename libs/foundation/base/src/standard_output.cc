#include <etcdpp/base/standard_output.h>

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <iostream>
#include <system_error>
#include <utility>

namespace etcdpp::base {

StandardOutput::StandardOutput(std::string program) : program_(std::move(program)), replaced_(std::cout.rdbuf(this)) {
  setp(collected_.data(), collected_.data() + collected_.size());
  std::signal(SIGXFSZ, SIG_IGN);
}

StandardOutput::~StandardOutput() {
  write({});
  std::cout.rdbuf(replaced_);
}

bool StandardOutput::write(std::string_view bytes) {
  const std::string_view earlier(pbase(), pptr());
  setp(pbase(), epptr());
  return send(earlier) && send(bytes);
}

int StandardOutput::exit_code(int code, int if_lost) {
  // Some file systems, such as NFS, report a failed write only when a descriptor of the file is closed.
  if (write({}) && used_) {
    if (const int copy = ::dup(STDOUT_FILENO); copy >= 0 && ::close(copy) != 0 && errno != EINTR) error_ = errno;
  }
  if (error_ == 0 || error_ == EPIPE) return code;
  std::cerr << program_ << ": cannot write to standard output: " << std::generic_category().message(error_)
            << ". The output is incomplete; send it to a place that can take all of it.\n"
            << std::flush;
  return if_lost;
}

StandardOutput::int_type StandardOutput::overflow(int_type c) {
  if (!write({})) return traits_type::eof();
  return c == traits_type::eof() ? traits_type::not_eof(c) : sputc(traits_type::to_char_type(c));
}

int StandardOutput::sync() {
  return write({}) ? 0 : -1;
}

bool StandardOutput::send(std::string_view bytes) {
  while (error_ == 0 && !bytes.empty()) {
    used_ = true;
    const ssize_t n = ::write(STDOUT_FILENO, bytes.data(), bytes.size());
    if (n > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(n));
    } else if (n == 0) {
      error_ = EIO;
    } else if (errno == EAGAIN) {
      pollfd room{STDOUT_FILENO, POLLOUT, 0};
      ::poll(&room, 1, -1);
    } else if (errno != EINTR) {
      error_ = errno;
    }
  }
  return error_ == 0;
}

}  // namespace etcdpp::base
