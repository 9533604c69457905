#include <etcdpp/net/service_records.h>

#include <arpa/nameser.h>
#include <netdb.h>
#include <netinet/in.h>
#include <resolv.h>

#include <algorithm>
#include <system_error>
#include <utility>

namespace etcdpp::net {

std::string service_name(std::string_view service, std::string_view suffix, std::string_view domain) {
  std::string name(service);
  if (!suffix.empty()) name.append("-").append(suffix);
  return name.append("._tcp.").append(domain);
}

base::Result<std::vector<ServiceRecord>> find_service_records(const std::string& name) {
  std::vector<unsigned char> answer(64 * 1024);
  struct __res_state state = {};
  if (res_ninit(&state) != 0) return base::Error(std::make_error_code(std::errc::io_error), "the resolver of the system cannot be used");
  const int size = res_nsearch(&state, name.c_str(), ns_c_in, ns_t_srv, answer.data(), static_cast<int>(answer.size()));
  const int why = state.res_h_errno;
  res_nclose(&state);
  if (size < 0) return base::Error(std::make_error_code(std::errc::host_unreachable), "lookup " + name + ": " + hstrerror(why));
  ns_msg message;
  if (ns_initparse(answer.data(), size, &message) != 0) return base::Error(std::make_error_code(std::errc::bad_message), name);
  std::vector<ServiceRecord> records;
  for (int i = 0; i < ns_msg_count(message, ns_s_an); ++i) {
    ns_rr row;
    char target[NS_MAXDNAME];
    if (ns_parserr(&message, ns_s_an, i, &row) != 0 || ns_rr_type(row) != ns_t_srv || ns_rr_rdlen(row) < 7) continue;
    const unsigned char* const data = ns_rr_rdata(row);
    if (dn_expand(ns_msg_base(message), ns_msg_end(message), data + 6, target, sizeof target) < 0) continue;
    records.push_back({ns_get16(data), ns_get16(data + 2), std::string(target) + ":" + std::to_string(ns_get16(data + 4))});
  }
  std::ranges::stable_sort(records, [](const ServiceRecord& a, const ServiceRecord& b) { return a.priority != b.priority ? a.priority < b.priority : a.weight > b.weight; });
  return records;
}

base::Result<std::vector<std::string>> find_service(const std::string& name) {
  ETCDPP_ASSIGN(std::vector<ServiceRecord> records, find_service_records(name));
  std::vector<std::string> targets;
  for (ServiceRecord& record : records) targets.push_back(std::move(record.target));
  return targets;
}

}  // namespace etcdpp::net
