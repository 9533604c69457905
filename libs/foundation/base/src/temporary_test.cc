#include <etcdpp/base/temporary.h>

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

namespace etcdpp::base {
namespace {

struct TemporaryPlace {
  Env& env = posix_env();
  TemporaryDirectory root =
      TemporaryDirectory::create(env, std::filesystem::temp_directory_path() / "temporary_test", "").value();

  std::string at(const std::string& name) const { return root.path() + "/" + name; }
  void write(const std::string& name, const std::string& text) const { std::ofstream(at(name)) << text; }
  std::string read(const std::string& name) const {
    std::string text;
    std::ifstream(at(name)) >> text;
    return text;
  }
};

TEST_CASE_FIXTURE(TemporaryPlace, "temporary: a file leaves what had its name, and removes itself") {
  write("db.part", "theirs");
  std::filesystem::create_symlink(at("nowhere"), at("db.1.part"));
  {
    const auto file = TemporaryFile::create(env, at("db"), ".part").value();
    CHECK(file.path() == at("db.2.part"));
  }
  CHECK(env.list(root.path()).value() == std::vector<std::string>{"db.1.part", "db.part"});
  CHECK(read("db.part") == "theirs");
}

TEST_CASE_FIXTURE(TemporaryPlace, "temporary: a file replaces its target only when told to") {
  write("db", "old");
  std::filesystem::create_symlink(at("nowhere"), at("link"));
  auto file = TemporaryFile::create(env, at("db"), ".part").value();
  REQUIRE(file.file().write_at(0, "new"));
  CHECK(file.publish(at("db")).error().code == std::errc::file_exists);
  CHECK(file.publish(at("link")).error().code == std::errc::file_exists);
  CHECK(read("db") == "old");
  REQUIRE(file.publish_over(at("db")));
  CHECK(read("db") == "new");
}

TEST_CASE_FIXTURE(TemporaryPlace, "temporary: a directory replaces only an empty one") {
  REQUIRE(env.make_directories(at("wal.tmp")));
  REQUIRE(env.make_directories(at("wal")));
  write("wal.tmp/segment", "theirs");
  {
    auto directory = TemporaryDirectory::create(env, at("wal/"), ".tmp").value();
    write("wal.1.tmp/segment", "ours");
    CHECK_FALSE(directory.publish(at("wal.tmp")));
    REQUIRE(directory.publish(at("wal/")));
  }
  CHECK(read("wal.tmp/segment") == "theirs");
  CHECK(read("wal/segment") == "ours");
}

TEST_CASE("temporary: the parent directory of a path") {
  CHECK(parent_directory("a") == ".");
  CHECK(parent_directory("a/") == ".");
  CHECK(parent_directory("/a") == "/");
  CHECK(parent_directory("a//b/") == "a");
}

}  // namespace
}  // namespace etcdpp::base
