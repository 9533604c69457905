// Any bytes as the file of `etcdppctl import` are refused or give keys, and the size of the pieces changes no key.

#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>

#include <import/key_file.h>

namespace {

std::pair<bool, std::string> read_in_pieces(std::string_view rest, std::size_t size) {
  using etcdpp::base::Result;
  std::string keys;
  const auto read = etcdpp::ctl::read_key_file(
      [&]() -> Result<std::string_view> {
        const std::string_view piece = rest.substr(0, size);
        rest.remove_prefix(piece.size());
        return piece;
      },
      [&keys](etcdpp::ctl::FileKey&& key) -> Result<> {
        if (key.key.empty()) std::abort();
        keys += key.key + '=' + key.value + '@' + std::to_string(key.lease);
        return {};
      });
  if (!read && read.error().context.empty()) std::abort();
  return {read.has_value(), read ? keys : ""};
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view file(reinterpret_cast<const char*>(data), size);
  if (read_in_pieces(file, size) != read_in_pieces(file, 1 + size % 5)) std::abort();
  return 0;
}
