#pragma once

#include <string>

namespace etcdpp::wal {

inline std::string without_trailing_slash(std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return path;
}

}  // namespace etcdpp::wal
