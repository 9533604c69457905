#pragma once

#include <fstream>
#include <string>
#include <vector>

namespace etcdpp::base {

/// The directories of this process's control groups for `controller`, of version 1 and 2, and of their parents.
inline std::vector<std::string> control_groups(const std::string& root, const std::string& controller) {
  std::vector<std::string> directories;
  std::ifstream groups(root + "/proc/self/cgroup");
  std::string number;
  std::string controllers;
  std::string path;
  while (std::getline(groups, number, ':') && std::getline(groups, controllers, ':') && std::getline(groups, path)) {
    if (!controllers.empty() && !("," + controllers + ",").contains("," + controller + ",")) continue;
    const std::string mount = root + "/sys/fs/cgroup" + (controllers.empty() ? "" : "/" + controller);
    // In a container, the path may be that of the host, and the container's own group is at the mount point.
    for (path += '/'; path.contains('/');) {
      path.erase(path.rfind('/'));
      directories.push_back(mount + path);
    }
  }
  return directories;
}

}  // namespace etcdpp::base
