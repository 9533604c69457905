#pragma once

#include <string>

namespace etcdpp::inspect {

/// Whether a process holds the lock of a segment. A running member holds the locks of the segments that it may still
/// write. This function takes no lock.
bool held_by_a_process(const std::string& path);

}  // namespace etcdpp::inspect
