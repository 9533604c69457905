#include <etcdpp/base/processors.h>

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

#include <etcdpp/base/temporary.h>

namespace etcdpp::base {
namespace {

struct ControlGroups {
  TemporaryDirectory root =
      TemporaryDirectory::create(posix_env(), std::filesystem::temp_directory_path() / "processors_test", "").value();

  void write(const std::string& name, const std::string& text) const {
    const std::filesystem::path path = root.path() + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
  }
  std::optional<unsigned> quota() const { return processors_by_quota(root.path()); }
};

TEST_CASE_FIXTURE(ControlGroups, "processors: the lowest quota on the way to the root counts, rounded up") {
  CHECK_FALSE(quota());
  write("/proc/self/cgroup", "0::/pods/pod:1/member\n");
  write("/sys/fs/cgroup/pods/pod:1/member/cpu.max", "max 100000\n");
  write("/sys/fs/cgroup/pods/other/cpu.max", "1000 100000\n");
  CHECK_FALSE(quota());
  write("/sys/fs/cgroup/pods/pod:1/member/cpu.max", "400000 100000\n");
  CHECK(quota() == 4);
  write("/sys/fs/cgroup/pods/cpu.max", "150000 100000\n");
  CHECK(quota() == 2);
  write("/sys/fs/cgroup/cpu.max", "10000 100000\n");
  CHECK(quota() == 1);
}

TEST_CASE_FIXTURE(ControlGroups, "processors: version 1, in a container that sees the host's path") {
  write("/proc/self/cgroup", "5:cpuset:/docker/a\n4:cpuacct,cpu:/docker/a\n0::/\n");
  write("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "50000\n");
  for (const char* none : {"-1\n", "", "many"}) {
    write("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", none);
    CHECK_FALSE(quota());
  }
  write("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "150000\n");
  CHECK(quota() == 3);
}

}  // namespace
}  // namespace etcdpp::base
