#pragma once

#include <doctest/doctest.h>

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/random.h>

namespace etcdpp::test {

/// A directory that goes with its owner.
class Folder {
 public:
  Folder() : path_(std::filesystem::temp_directory_path() / ("etcdpp-mvccdump-" + base::hex(base::random_seed()))) { std::filesystem::create_directories(path_); }
  Folder(const Folder&) = delete;
  Folder& operator=(const Folder&) = delete;
  ~Folder() { std::filesystem::remove_all(path_); }
  std::string operator/(const std::string& name) const { return path_ + "/" + name; }
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

inline std::string slurp(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  std::ostringstream out;
  out << in.rdbuf();
  return std::move(out).str();
}
inline void spill_bytes(const std::string& path, const std::string& bytes) { std::ofstream(path, std::ios::binary | std::ios::trunc) << bytes; }

/// The path of a file that was recorded from etcd; see tests/samples/README.md. The test fails if it is missing.
inline std::string sample_path(const std::string& name) {
  std::string path = "tests/samples/etcd/" + name;
  REQUIRE_MESSAGE(std::filesystem::exists(path), path, " is missing; run the test in the root of the repository");
  return path;
}

/// Unpacks a recorded archive into an existing directory.
inline void unpack_sample(const std::string& directory, const std::string& archive) {
  const std::string command = "tar xzf '" + sample_path(archive) + "' -C '" + directory + "'";
  REQUIRE(std::system(command.c_str()) == 0);
}

/// A value from the numbers.txt of a sample. The test fails if it is missing.
inline std::uint64_t sample_number(const std::string& sample, const std::string& name) {
  std::ifstream in(sample_path(sample + "/numbers.txt"));
  std::uint64_t value = 0;
  for (std::string found; in >> found >> value;) {
    if (found == name) return value;
  }
  FAIL(sample, "/numbers.txt has no ", name);
  return 0;
}

}  // namespace etcdpp::test
