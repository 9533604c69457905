#pragma once

#include <string_view>

namespace etcdpp::base {

/// Failpoints are named places where a test can make the daemon sleep or crash. Only the preset `failpoints` compiles
/// them in (docs/TESTING.md).
///
/// The names are those of etcd's gofail points. A term says what a failpoint does, in a subset of gofail's syntax: "off",
/// "panic", "sleep(100)" in milliseconds, and "3*panic", which crashes when the place is reached for the third time.
///
/// Threads: any.

/// Does what was set for this name: nothing, sleep, or end the process like a crash.
void reach_failpoint(std::string_view name);
/// Returns false, and changes nothing, if the term is invalid.
bool set_failpoint(std::string_view name, std::string_view term);
/// Takes a list like that in the variable GOFAIL_FAILPOINTS: "name=term;name=term". Returns false at the first invalid
/// term.
bool set_failpoints(std::string_view list);

}  // namespace etcdpp::base

#ifdef ETCDPP_FAILPOINTS
#define ETCDPP_FAILPOINT(name) ::etcdpp::base::reach_failpoint(name)
#else
#define ETCDPP_FAILPOINT(name) static_cast<void>(0)
#endif
