#include <etcdpp/base/varint.h>

#include <limits>

#include <doctest/doctest.h>

namespace etcdpp::base {
namespace {

TEST_CASE("varint: the numbers at each change of the size come back, and no shorter text is one") {
  for (unsigned bit = 0; bit < 64; ++bit) {
    for (const std::uint64_t number : {(std::uint64_t{1} << bit) - 1, std::uint64_t{1} << bit}) {
      Bytes bytes;
      append_varint(number, bytes);
      CHECK(bytes.size() == varint_size(number));
      std::uint64_t read = 0;
      BytesView cut(bytes.data(), bytes.size() - 1);
      CHECK_FALSE(take_varint(cut, read));
      CHECK(cut.size() == bytes.size() - 1);
      bytes += "rest";
      BytesView whole = bytes;
      REQUIRE(take_varint(whole, read));
      CHECK(read == number);
      CHECK(whole == "rest");
    }
  }
}

TEST_CASE("varint: bits above the 64th are refused or dropped, and an eleventh byte is refused") {
  const Bytes ten = Bytes(9, '\xff') + '\x7f';
  BytesView in = ten;
  std::uint64_t read = 0;
  CHECK_FALSE(take_varint(in, read));
  REQUIRE(take_varint(in, read, ExcessBits::kDropped));
  CHECK(read == std::numeric_limits<std::uint64_t>::max());
  const Bytes eleven = Bytes(10, '\x80') + '\x01';
  in = eleven;
  CHECK_FALSE(take_varint(in, read, ExcessBits::kDropped));
}

}  // namespace
}  // namespace etcdpp::base
