#include "key_sizes.h"

#include <doctest/doctest.h>

namespace etcdpp::ctl {
namespace {

mvccpb::KeyValue key_of(const std::string& name, std::size_t bytes, std::int64_t revision = 2,
                        std::int64_t version = 1) {
  mvccpb::KeyValue key;
  key.set_key(name);
  key.set_value(std::string(bytes, 'v'));
  key.set_mod_revision(revision);
  key.set_version(version);
  return key;
}

}  // namespace

TEST_CASE("key sizes: a prefix is named by its parts, unless the keys are spread over many") {
  KeyScale scale(0);
  scale.add(key_of("/registry/events/a/b", 9'000'000));
  scale.add(key_of("blob1", 1'000'000));
  scale.add(key_of("blob2", 1'000'000));
  for (int i = 0; i < 10'000; ++i) scale.add(key_of("jobs/" + std::to_string(i) + "/log", 500));
  for (int i = 0; i < 10'000; ++i) scale.add(key_of("x" + std::to_string(i) + "/", 1));
  const KeySizes sizes = scale.sizes(2);
  REQUIRE(sizes.prefixes.size() == 3);
  CHECK(sizes.prefixes[0].prefix == "/registry/events/");
  CHECK(sizes.prefixes[1].prefix == "jobs/");
  CHECK(sizes.prefixes[2].prefix == "blob");
  CHECK(sizes.largest_bytes == sizes.prefixes[0].bytes);
}

TEST_CASE("key sizes: there is a history if a key was overwritten, or a revision has left no key") {
  const auto has_history = [](std::int64_t compacted, std::int64_t revision, std::int64_t version) {
    KeyScale scale(compacted);
    scale.add(key_of("a", 1, 2));
    scale.add(key_of("b", 1, 3, version));
    scale.add(key_of("c", 1, 3));
    return scale.sizes(revision).has_history;
  };
  CHECK(!has_history(-1, 3, 1));
  CHECK(has_history(-1, 4, 1));
  CHECK(has_history(-1, 3, 2));
  CHECK(!has_history(3, 3, 2));
}

}  // namespace etcdpp::ctl
