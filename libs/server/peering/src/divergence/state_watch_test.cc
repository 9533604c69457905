#include <etcdpp/peering/state_watch.h>

#include <doctest/doctest.h>

TEST_CASE("state watch: only sums of the asked member, made by the same rules, are compared") {
  using etcdpp::server::decode_sums;
  const std::string text = etcdpp::server::encode_sums(7, {.epoch = 3, .sums = {{16, 100}, {32, 200}}});
  const auto told = decode_sums(7, text);
  REQUIRE(told);
  CHECK(told->epoch == 3);
  REQUIRE(told->sums.size() == 2);
  CHECK(told->sums[1].sum == 200);
  CHECK(!decode_sums(8, text));
  // The first release sends and reads this field.
  CHECK(!decode_sums(7, R"({"epoch":3,"sums":[[16,100]]})"));
  CHECK(text.contains(R"("sums":[])"));
}
