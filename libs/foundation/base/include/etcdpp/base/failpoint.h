#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace etcdpp::base {

/// Failpoints are named places where a test can make the daemon sleep or crash. Only the preset `failpoints` compiles
/// them in (docs/TESTING.md).
///
/// Names and terms are those of etcd's gofail. A term is "off", "return" (which does nothing here), "print", "panic",
/// "sleep(100)" in milliseconds, or `sleep("1.5s")`. After "3*" it applies three times, and after "2.5%" by chance. Of
/// several terms, the first that applies is carried out: "2*off->panic" crashes at the third time.
///
/// The variable GOFAIL_FAILPOINTS has the first terms, as "name=terms;name=terms". Threads: any.

/// Does what was set for this name: nothing, sleep, or end the process like a crash. A crash comes no sooner than 100 ms
/// after the terms were set, so that whoever has set them gets an answer.
void reach_failpoint(std::string_view name);
/// Returns false, and changes nothing, if the terms are invalid.
bool enable_failpoint(std::string_view name, std::string_view terms);
/// Returns whether it was enabled.
bool disable_failpoint(std::string_view name);

struct FailpointState {
  std::string terms;        ///< empty while it is disabled
  std::uint64_t count = 0;  ///< how often one of these terms has applied
};
/// All failpoints that the program has, by their names.
std::map<std::string, FailpointState> failpoint_states();

/// Visits each name and its terms in "name=terms;name=terms". Returns false if that is malformed, or when `visit` does.
bool for_each_failpoint(std::string_view list, const std::function<bool(std::string_view name, std::string_view terms)>& visit);

/// These are older forms of enable_failpoint(). They take a single term, in which "3*" means "from the third time on".
bool set_failpoint(std::string_view name, std::string_view term);
bool set_failpoints(std::string_view list);

/// ETCDPP_FAILPOINT uses the following, so that each failpoint is known before main() begins.
bool declare_failpoint(std::string_view name);
template <std::size_t Size>
struct FailpointName {
  consteval FailpointName(const char (&name)[Size]) { std::copy_n(name, Size, text); }
  char text[Size]{};
};
template <FailpointName Name>
inline const bool kFailpointIsDeclared = declare_failpoint(Name.text);

}  // namespace etcdpp::base

#ifdef ETCDPP_FAILPOINTS
#define ETCDPP_FAILPOINT(name) \
  (::etcdpp::base::kFailpointIsDeclared<name> ? ::etcdpp::base::reach_failpoint(name) : static_cast<void>(0))
#else
#define ETCDPP_FAILPOINT(name) static_cast<void>(0)
#endif
