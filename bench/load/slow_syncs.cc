// Runs a program as if its disk were slow: each of its syncs takes that many microseconds longer.
//
//     slow_syncs <microseconds>[,<MB/s>] <program> [argument]...
//
// With a rate, a sync also waits until a disk of that throughput would have written all that the program has dirtied,
// as on a cloud volume. Linux does not count writes to a tmpfs.
//
// The syncs are fsync, fdatasync, msync, and writes with O_DSYNC or RWF_DSYNC. io_uring, whose syncs nobody can see, is
// refused as in a container. The program keeps this process id; a child holds its system calls back, by seccomp.

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

namespace {

using SteadyClock = std::chrono::steady_clock;

// A filter sees the number of a descriptor, and not its flags. So files with O_DSYNC get numbers in this range.
constexpr unsigned kFirstSyncingFile = 960;
constexpr unsigned kSyncingFiles = 32;

void must(bool worked, const char* what) {
  if (worked) return;
  std::perror(what);
  std::_Exit(2);
}

std::vector<sock_filter> filter() {
  const auto load = [](std::size_t at) { return sock_filter{BPF_LD | BPF_W | BPF_ABS, 0, 0, static_cast<__u32>(at)}; };
  const auto argument = [&](std::size_t i) { return load(offsetof(seccomp_data, args) + 8 * i); };
  const auto skip_unless = [](int test, unsigned value, std::size_t count) {
    return sock_filter{static_cast<__u16>(BPF_JMP | BPF_K | test), 0, static_cast<__u8>(count), value};
  };
  const sock_filter allow{BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW};
  const sock_filter hold{BPF_RET | BPF_K, 0, 0, SECCOMP_RET_USER_NOTIF};
  const sock_filter refuse{BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | ENOSYS};
  const sock_filter round_down{BPF_ALU | BPF_AND | BPF_K, 0, 0, ~(kSyncingFiles - 1)};

  std::vector<sock_filter> program{load(offsetof(seccomp_data, nr))};
  const auto on = [&](unsigned call, const std::vector<sock_filter>& steps) {
    program.push_back(skip_unless(BPF_JEQ, call, steps.size()));
    program.insert(program.end(), steps.begin(), steps.end());
  };
  for (const unsigned call : {SYS_fsync, SYS_fdatasync, SYS_msync}) on(call, {hold});
  on(SYS_io_uring_setup, {refuse});
  on(SYS_openat, {argument(2), skip_unless(BPF_JSET, O_DSYNC, 1), hold, allow});
  const std::vector<sock_filter> by_file{argument(0), round_down, skip_unless(BPF_JEQ, kFirstSyncingFile, 1), hold,
                                         allow};
  for (const unsigned call : {SYS_write, SYS_writev, SYS_pwrite64, SYS_pwritev}) on(call, by_file);
  std::vector<sock_filter> by_flag{argument(5), skip_unless(BPF_JSET, RWF_DSYNC | RWF_SYNC, 1), hold};
  by_flag.insert(by_flag.end(), by_file.begin(), by_file.end());
  on(SYS_pwritev2, by_flag);
  program.push_back(allow);
  return program;
}

/// Opens the file of an openat() for the program, with one of the numbers for syncing files.
void open_for(int listener, const seccomp_notif& call) {
  const std::string process = "/proc/" + std::to_string(call.pid);
  std::ifstream memory(process + "/mem", std::ios::binary);
  std::string path;
  std::getline(memory.seekg(static_cast<std::streamoff>(call.data.args[1])), path, '\0');
  const auto directory = static_cast<int>(call.data.args[0]);
  if (!path.starts_with('/'))
    path = process + (directory == AT_FDCWD ? "/cwd" : "/fd/" + std::to_string(directory)) + "/" + path;
  unsigned number = kFirstSyncingFile;
  while (::access((process + "/fd/" + std::to_string(number)).c_str(), F_OK) == 0) ++number;
  must(number < kFirstSyncingFile + kSyncingFiles, "slow_syncs: the program has too many open files");

  const auto flags = static_cast<int>(call.data.args[2]);
  const int file = ::open(path.c_str(), flags, static_cast<mode_t>(call.data.args[3]));
  if (file < 0) {
    seccomp_notif_resp failed{.id = call.id, .val = 0, .error = -errno, .flags = 0};
    ::ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &failed);
    return;
  }
  seccomp_notif_addfd given{.id = call.id,
                            .flags = SECCOMP_ADDFD_FLAG_SETFD | SECCOMP_ADDFD_FLAG_SEND,
                            .srcfd = static_cast<__u32>(file),
                            .newfd = number,
                            .newfd_flags = static_cast<__u32>(flags & O_CLOEXEC)};
  ::ioctl(listener, SECCOMP_IOCTL_NOTIF_ADDFD, &given);
  ::close(file);
}

/// Decides when the syncs of the parent process end.
class SlowDisk {
 public:
  explicit SlowDisk(const char* description) {
    char* rest = nullptr;
    latency_ = std::chrono::microseconds(std::strtol(description, &rest, 10));
    if (*rest == ',') bytes_per_microsecond_ = std::strtol(rest + 1, nullptr, 10);
  }

  SteadyClock::time_point end_of_next_sync() {
    idle_at_ = std::max(idle_at_, SteadyClock::now());
    if (bytes_per_microsecond_ > 0) idle_at_ += std::chrono::microseconds(newly_dirtied() / bytes_per_microsecond_);
    return idle_at_ + latency_;
  }

 private:
  std::int64_t newly_dirtied() {
    std::ifstream counters(counters_path_);
    std::string name;
    for (std::int64_t bytes = 0; counters >> name >> bytes;)
      if (name == "write_bytes:") return bytes - std::exchange(dirtied_, bytes);
    return 0;
  }

  const std::string counters_path_ = "/proc/" + std::to_string(::getppid()) + "/io";
  std::chrono::microseconds latency_{};
  std::int64_t bytes_per_microsecond_ = 0;
  std::int64_t dirtied_ = 0;
  SteadyClock::time_point idle_at_{};
};

/// Returns when the program has ended.
void hold_back(int listener, SlowDisk disk) {
  ::prctl(PR_SET_TIMERSLACK, 1);
  std::deque<std::pair<SteadyClock::time_point, __u64>> held;
  for (;;) {
    for (; !held.empty() && held.front().first <= SteadyClock::now(); held.pop_front()) {
      seccomp_notif_resp go_on{
          .id = held.front().second, .val = 0, .error = 0, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
      ::ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &go_on);
    }
    const std::chrono::nanoseconds left =
        held.empty() ? std::chrono::hours(1) : held.front().first - SteadyClock::now();
    const auto nanoseconds = std::max<long>(left.count(), 0);
    const timespec wait{nanoseconds / 1'000'000'000, nanoseconds % 1'000'000'000};
    pollfd ready{listener, POLLIN, 0};
    if (::ppoll(&ready, 1, &wait, nullptr) <= 0) continue;
    if ((ready.revents & POLLIN) == 0) return;
    seccomp_notif call{};
    if (::ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) continue;
    if (call.data.nr == SYS_openat)
      open_for(listener, call);
    else
      held.emplace_back(disk.end_of_next_sync(), call.id);
  }
}

/// Sends a descriptor through a socket, or with -1 receives one.
int pass_descriptor(int socket, int descriptor) {
  char byte = 0;
  iovec data{&byte, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> room{};
  msghdr message{};
  message.msg_iov = &data;
  message.msg_iovlen = 1;
  message.msg_control = room.data();
  message.msg_controllen = room.size();
  const cmsghdr rights{CMSG_LEN(sizeof(int)), SOL_SOCKET, SCM_RIGHTS};
  std::memcpy(room.data(), &rights, sizeof rights);
  std::memcpy(room.data() + CMSG_LEN(0), &descriptor, sizeof descriptor);
  must((descriptor < 0 ? ::recvmsg(socket, &message, 0) : ::sendmsg(socket, &message, 0)) == 1, "slow_syncs: start");
  std::memcpy(&descriptor, room.data() + CMSG_LEN(0), sizeof descriptor);
  return descriptor;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 3) {
    std::fputs("usage: slow_syncs <microseconds>[,<MB/s>] <program> [argument]...\n", stderr);
    return 2;
  }
  std::array<int, 2> sockets{};
  must(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets.data()) == 0, "slow_syncs: socketpair");
  const pid_t child = ::fork();
  must(child >= 0, "slow_syncs: fork");
  ::close(sockets[child == 0 ? 1 : 0]);
  if (child == 0) {
    hold_back(pass_descriptor(sockets[0], -1), SlowDisk(argv[1]));
    return 0;
  }
  ::prctl(PR_SET_PTRACER, child);  // it reads the names of files
  must(::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0, "slow_syncs: prctl");
  std::vector<sock_filter> steps = filter();
  const sock_fprog program{static_cast<unsigned short>(steps.size()), steps.data()};
  const auto flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
  const auto listener = static_cast<int>(::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program));
  must(listener >= 0, "slow_syncs needs seccomp of Linux 5.19 or later");
  pass_descriptor(sockets[1], listener);
  ::execvp(argv[2], argv + 2);
  std::perror(argv[2]);
  return 2;
}
