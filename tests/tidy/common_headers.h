#pragma once

// The headers of other projects that take the most time to read. The checks of this folder precompile them once.
// Newer standard libraries include <iomanip> from <chrono>, so our code must compile beside its std::quoted.

#include <etcdserverpb/raft_internal.pb.h>
#include <etcdserverpb/rpc.pb.h>
#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <expected>
#include <fstream>
#include <functional>
#include <future>
#include <iomanip>
#include <map>
#include <memory>
#include <mutex>
#include <random>
#include <ranges>
#include <set>
#include <span>
#include <sstream>
#include <thread>
#include <unordered_map>
#include <unordered_set>
#include <variant>
