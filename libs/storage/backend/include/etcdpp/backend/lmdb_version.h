#pragma once

#include <string>

namespace etcdpp::backend {

/// The version of the LMDB that this process uses, such as "0.9.24".
std::string lmdb_version();

}  // namespace etcdpp::backend
