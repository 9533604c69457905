#pragma once

namespace etcdpp::base {

/// Raises the soft limit of open files to the hard one, as every Go program does. Most systems keep the soft limit at
/// 1,024 only for programs that use select(). If it cannot be raised, it stays.
void raise_file_limit();

}  // namespace etcdpp::base
