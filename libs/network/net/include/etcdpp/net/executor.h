#pragma once

#include <etcdpp/base/executor.h>

namespace etcdpp::net {

using base::Executor;
using base::Task;

}  // namespace etcdpp::net
