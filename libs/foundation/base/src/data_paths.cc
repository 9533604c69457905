#include <etcdpp/base/data_paths.h>

namespace etcdpp::base {

DataPaths::DataPaths(std::string_view data_dir, std::string_view wal_dir)
    : member_dir_(std::string(data_dir) + "/" + kMember), wal_dir_(wal_dir) {}

DataPaths DataPaths::of_member_dir(std::string_view member_dir) {
  DataPaths paths("");
  paths.member_dir_ = member_dir;
  return paths;
}

std::string DataPaths::in_member(const char* name) const {
  return member_dir_ + "/" + name;
}

std::string DataPaths::in_own(const char* name) const {
  return own_dir() + "/" + name;
}

}  // namespace etcdpp::base
