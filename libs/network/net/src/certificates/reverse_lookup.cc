#include "reverse_lookup.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <resolv.h>

#include <array>
#include <fstream>
#include <sstream>
#include <string_view>

#include "host_names.h"

namespace etcdpp::net {
namespace {

std::vector<std::string> names_in_hosts_file(const std::string& address) {
  std::vector<std::string> names;
  std::ifstream hosts("/etc/hosts");
  for (std::string line; std::getline(hosts, line);) {
    std::istringstream words(line.substr(0, line.find('#')));
    std::string word;
    if (!(words >> word) || canonical_address(word) != address) continue;
    while (words >> word) names.push_back(word.ends_with('.') ? word.substr(0, word.size() - 1) : word);
  }
  return names;
}

/// For example "4.3.2.1.in-addr.arpa" for 1.2.3.4.
std::string pointer_name(const std::string& address) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  alignas(in6_addr) std::array<unsigned char, 16> bytes{};
  std::string name;
  if (::inet_pton(AF_INET, address.c_str(), bytes.data()) == 1) {
    for (std::size_t i = 4; i-- > 0;) name.append(std::to_string(bytes[i])).append(".");
    return name + "in-addr.arpa";
  }
  ::inet_pton(AF_INET6, address.c_str(), bytes.data());
  for (std::size_t i = 16; i-- > 0;) name.append({kDigits[bytes[i] & 15], '.', kDigits[bytes[i] >> 4], '.'});
  return name + "ip6.arpa";
}

std::vector<std::string> names_in_dns(const std::string& address) {
  struct __res_state state = {};
  if (res_ninit(&state) != 0) return {};
  std::vector<unsigned char> answer(NS_MAXMSG);
  const int size = res_nquery(&state, pointer_name(address).c_str(), ns_c_in, ns_t_ptr, answer.data(), NS_MAXMSG);
  res_nclose(&state);
  ns_msg message;
  if (size < 0 || size > NS_MAXMSG || ns_initparse(answer.data(), size, &message) != 0) return {};
  std::vector<std::string> names;
  for (int i = 0; i < ns_msg_count(message, ns_s_an); ++i) {
    ns_rr row;
    std::array<char, NS_MAXDNAME> name{};
    if (ns_parserr(&message, ns_s_an, i, &row) == 0 && ns_rr_type(row) == ns_t_ptr &&
        dn_expand(ns_msg_base(message), ns_msg_end(message), ns_rr_rdata(row), name.data(), NS_MAXDNAME) >= 0) {
      names.emplace_back(name.data());
    }
  }
  return names;
}

}  // namespace

std::vector<std::string> names_of_address(const std::string& address) {
  std::vector<std::string> names = names_in_hosts_file(address);
  return names.empty() ? names_in_dns(address) : names;
}

}  // namespace etcdpp::net
