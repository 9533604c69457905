#include <etcdpp/keys/der.h>

#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace etcdpp::keys {
namespace {

using namespace std::string_view_literals;

template <typename Read>
bool is_sound(std::string_view bytes, Read read) {
  bool sound = true;
  DerReader reader(bytes, sound);
  read(reader);
  return sound;
}

TEST_CASE("der: an element of any size is read as it was written, but not if it is cut off") {
  for (const std::size_t size : {0u, 1u, 127u, 128u, 255u, 256u, 65536u}) {
    const std::string content(size, 'x'), encoded = der_element(Tag::kOctetString, content);
    CHECK(is_sound(encoded, [&](DerReader& in) { CHECK(in.content(Tag::kOctetString) == content); }));
    CHECK_FALSE(is_sound(encoded.substr(0, encoded.size() - 1), [](DerReader& in) { in.any(); }));
  }
}

TEST_CASE("der: only the shortest form is taken") {
  for (const auto bytes : {"\x04\x81\x01x"sv, "\x30\x80\0\0"sv, "\x1f\x01\0"sv, "\x04\x84\xff\xff\xff\xff"sv}) {
    CHECK_FALSE(is_sound(bytes, [](DerReader& in) { in.any(); }));
  }
  CHECK(is_sound("\x02\x02\xff\x7f"sv, [](DerReader& in) { CHECK(in.integer() == -129); }));
  CHECK_FALSE(is_sound("\x02\x02\0\x7f"sv, [](DerReader& in) { in.integer(); }));
  CHECK_FALSE(is_sound("\x01\x01\x01"sv, [](DerReader& in) { in.boolean(); }));
  CHECK_FALSE(is_sound("\x03\x02\x01\x01"sv, [](DerReader& in) { in.bits(); }));
  CHECK(is_sound("\x06\x05\x88\x80\x80\x80\0"sv, [](DerReader& in) { in.long_object_id(); }));
  CHECK_FALSE(is_sound("\x06\x05\x88\x80\x80\x80\0"sv, [](DerReader& in) { in.object_id(); }));
}

TEST_CASE("der: a fault within an element ends the reader around it") {
  CHECK_FALSE(is_sound("\x30\x01\x02\x05\0"sv, [](DerReader& in) {
    in.enter(Tag::kSequence).integer();
    CHECK_FALSE(in.more());
  }));
}

}  // namespace
}  // namespace etcdpp::keys
