#include <etcdpp/metrics/process_stats.h>

#include <filesystem>
#include <fstream>
#include <limits>
#include <sstream>
#include <string>

#include <sys/resource.h>
#include <unistd.h>

#include <etcdpp/metrics/families.h>

namespace etcdpp::server {

namespace {

double limit_of(int resource) {
  rlimit limit{};
  if (getrlimit(static_cast<__rlimit_resource>(resource), &limit) != 0) return 0;
  return limit.rlim_cur == RLIM_INFINITY ? static_cast<double>(std::numeric_limits<std::uint64_t>::max())
                                         : static_cast<double>(limit.rlim_cur);
}

std::uint64_t open_descriptors() {
  std::error_code error;
  std::uint64_t count = 0;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end; !error && entry != end; entry.increment(error)) ++count;
  return count == 0 ? 0 : count - 1;  // without the descriptor of the directory itself
}

/// The time when the machine started: the line "btime 1700000000" of /proc/stat.
double boot_time() {
  std::ifstream file("/proc/stat");
  for (std::string word; file >> word;)
    if (double seconds = 0; word == "btime" && file >> seconds) return seconds;
  return 0;
}

/// The value in the column `name` of the two lines that begin with `group`.
std::uint64_t network_counter(const std::string& group, const std::string& name) {
  std::ifstream file("/proc/self/net/netstat");
  std::string heads;
  std::string values;
  while (std::getline(file, heads) && std::getline(file, values)) {
    if (!heads.starts_with(group)) continue;
    std::istringstream head(heads);
    std::istringstream value(values);
    std::string h;
    std::string v;
    while (head >> h && value >> v)
      if (h == name) return std::strtoull(v.c_str(), nullptr, 10);
  }
  return 0;
}

}  // namespace

ProcessStats ProcessStats::read_memory() {
  ProcessStats stats;
  std::ifstream file("/proc/self/statm");
  file >> stats.virtual_bytes >> stats.resident_bytes;  // in pages
  const auto page = static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  stats.virtual_bytes *= page;
  stats.resident_bytes *= page;
  stats.virtual_limit_bytes = limit_of(RLIMIT_AS);
  stats.fd_limit = limit_of(RLIMIT_NOFILE);
  return stats;
}

ProcessStats ProcessStats::read() {
  ProcessStats stats = read_memory();
  std::ifstream file("/proc/self/stat");
  std::string line;
  std::getline(file, line);
  // The second field is the name of the program in parentheses, which may contain any character. The third one is the
  // state.
  if (const auto end = line.rfind(')'); end != std::string::npos) {
    std::istringstream rest(line.substr(end + 1));
    std::string skipped;
    for (int field = 3; field < 14; ++field) rest >> skipped;
    double user = 0;
    double system = 0;
    rest >> user >> system;
    for (int field = 16; field < 22; ++field) rest >> skipped;
    double start = 0;
    rest >> start;
    const auto ticks = static_cast<double>(sysconf(_SC_CLK_TCK));
    stats.cpu_seconds = (user + system) / ticks;
    stats.start_time_seconds = boot_time() + start / ticks;
  }
  stats.open_fds = open_descriptors();
  stats.received_bytes = network_counter("IpExt:", "InOctets");
  stats.sent_bytes = network_counter("IpExt:", "OutOctets");
  return stats;
}

void ProcessStats::collect(Families& families) const {
  const auto number = [](std::uint64_t n) { return static_cast<double>(n); };
  families.gauge("process_open_fds", "File descriptors in use.", number(open_fds));
  families.gauge("process_max_fds", "File descriptors that may be in use.", fd_limit);
  families.counter("process_cpu_seconds_total", "CPU time, user and system.", cpu_seconds);
  families.gauge("process_start_time_seconds", "When the process started, in seconds since 1970.", start_time_seconds);
  families.gauge("process_resident_memory_bytes", "Memory in RAM.", number(resident_bytes));
  families.gauge("process_virtual_memory_bytes", "Address space in use.", number(virtual_bytes));
  families.gauge("process_virtual_memory_max_bytes", "Address space that may be in use.", virtual_limit_bytes);
  families.counter("process_network_receive_bytes_total", "Bytes received by IP, of all processes here.", number(received_bytes));
  families.counter("process_network_transmit_bytes_total", "Bytes sent by IP, of all processes here.", number(sent_bytes));
}

}  // namespace etcdpp::server
