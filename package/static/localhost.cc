// Members advertise "localhost" by default, and a bare container or rescue system has no /etc/hosts with that name.

#include <netdb.h>
#include <strings.h>

#include <fstream>
#include <sstream>
#include <string>

namespace etcdpp::package {
namespace {

bool is_localhost(const char* host) {
  return host != nullptr && ::strcasecmp(host, "localhost") == 0;
}

bool hosts_file_has_localhost() {
  std::ifstream hosts("/etc/hosts");
  for (std::string line; std::getline(hosts, line);) {
    std::istringstream words(line.substr(0, line.find('#')));
    for (std::string word; words >> word;) {
      if (is_localhost(word.c_str())) return true;
    }
  }
  return false;
}

const char* spell_out_localhost(const char* host, int family) {
  if (!is_localhost(host) || hosts_file_has_localhost()) return host;
  return family == AF_INET6 ? "::1" : "127.0.0.1";
}

}  // namespace
}  // namespace etcdpp::package

// NOLINTBEGIN(bugprone-reserved-identifier): the linker's --wrap prescribes the names.
extern "C" decltype(getaddrinfo) __real_getaddrinfo;

extern "C" int __wrap_getaddrinfo(const char* host, const char* service, const addrinfo* hints, addrinfo** found) {
  if (hints == nullptr || (hints->ai_flags & AI_NUMERICHOST) == 0) {
    host = etcdpp::package::spell_out_localhost(host, hints == nullptr ? AF_UNSPEC : hints->ai_family);
  }
  return __real_getaddrinfo(host, service, hints, found);
}
// NOLINTEND(bugprone-reserved-identifier)
