#pragma once

#include <etcdpp/metrics/families.h>

namespace etcdpp::server {

/// Adds the numbers of connections that the listeners of this process have closed or slowed down.
void collect_guards(Families& families);

}  // namespace etcdpp::server
