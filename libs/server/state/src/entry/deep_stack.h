#pragma once

#include <cstddef>
#include <functional>

#include <etcdpp/base/result.h>

namespace etcdpp::server {

/// The size of the stack of run_on_deep_stack(). This is only address space; memory is allocated when the stack grows.
/// The deepest request that etcd can commit has 10,000 nested messages, so there are more than 6 KB for each.
inline constexpr std::size_t kDeepStackBytes = 64u << 20;

/// Runs `work` in a new thread with a stack of kDeepStackBytes, and waits for its end. Use it for recursion over data
/// that other programs may nest too deeply for a normal stack. If the system refuses the thread, the error is kNoStack,
/// and `work` has not started.
base::Result<> run_on_deep_stack(const std::function<void()>& work);

}  // namespace etcdpp::server
