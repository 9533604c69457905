#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <etcdpp/base/varint.h>

namespace etcdpp::test {

inline std::string bytes_field(std::uint64_t number, std::string_view value) {
  std::string field;
  base::append_varint(number << 3U | 2U, field);
  base::append_varint(value.size(), field);
  return field.append(value);
}

/// A request of the v2 API as etcd 3.5 encodes it, which is with its empty fields too.
inline std::string v2_entry(std::string_view method, std::string_view path, std::string_view value = {}) {
  using namespace std::string_literals;
  return "\x08\x05" + bytes_field(2, method) + bytes_field(3, path) + bytes_field(4, value) +
         "\x28\x00\x32\x00\x38\x00\x48\x00\x50\x00\x58\x00\x60\x00\x68\x00\x70\x00\x78\x00\x80\x01\x00"s;
}

}  // namespace etcdpp::test
