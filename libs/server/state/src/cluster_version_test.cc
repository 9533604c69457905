#include <etcdpp/state/cluster_version.h>

#include <doctest/doctest.h>

using namespace etcdpp::server;

TEST_CASE("cluster version: a version is read and written") {
  CHECK(Version::parse("3.7.4") == Version{3, 7});
  CHECK(Version::parse("3.10.0-rc.0") == Version{3, 10});
  CHECK(Version::parse("3.7") == Version{3, 7});
  for (const char* text : {"", "3", "3.", "x.7.0", "3.x", "3.7x", "-3.7.0", "99999999999.0.0"}) CHECK_MESSAGE(!Version::parse(text), text);
  CHECK(Version{3, 7}.text() == "3.7.0");
  CHECK(Version{3, 10} > Version{3, 9});
}

TEST_CASE("cluster version: it is the lowest of all members, and rises when the last one was replaced") {
  const Version own = own_version(), old{3, 6};
  CHECK(decide_version("", {}) == own);
  CHECK(decide_version("", {{2, own}, {3, old}}) == old);
  CHECK(decide_version("", {{2, own}, {3, std::nullopt}}) == kLowestVersion);
  CHECK_FALSE(decide_version("3.6.0", {{2, own}, {3, old}}));
  CHECK_FALSE(decide_version("3.6.0", {{2, own}, {3, std::nullopt}}));
  CHECK(decide_version("3.6.0", {{2, own}, {3, own}}) == own);
  CHECK_FALSE(decide_version(own.text(), {{2, own}, {3, own}}));
  CHECK_FALSE(decide_version(own.text(), {{2, old}}));
  // The operator has allowed a downgrade.
  CHECK(decide_version(own.text(), {{2, own}}, old) == old);
  CHECK_FALSE(decide_version(own.text(), {{2, std::nullopt}}, old));
  CHECK_FALSE(decide_version("3.6.0", {{2, own}}, old));
  // Another member may be newer than this one.
  CHECK_FALSE(decide_version(own.text(), {{2, Version{4, 0}}}));
}

TEST_CASE("cluster version: holding keeps it from rising, and lowers it only in a downgrade") {
  const Version own = own_version(), v36{3, 6};
  CHECK(offered_version("", "3.5.0") == own);
  CHECK(offered_version("3.5", "") == kEtcd35);
  CHECK(offered_version("3.6", "3.5.0") == v36);
  CHECK(offered_version("3.5", "3.6.0") == v36);
  CHECK(offered_version("3.5", "4.0.0") == own);
  CHECK_FALSE(decide_version("3.5.0", {{2, own}}, {}, kEtcd35));
  CHECK(decide_version("3.5.0", {{2, own}}, {}, v36) == v36);
  CHECK(decide_version("3.6.0", {{2, v36}}, kEtcd35, v36) == kEtcd35);
}
