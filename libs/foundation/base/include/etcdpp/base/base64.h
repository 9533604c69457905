#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace etcdpp::base {

/// Encodes bytes that arrive in pieces as base64.
class Base64Writer {
 public:
  void write(std::string_view bytes, std::string& out);
  /// Writes what is left, with padding. The next write() begins a new text.
  void end(std::string& out);

 private:
  unsigned char waiting_[3] = {};
  std::size_t count_ = 0;
};

/// The base64 of `bytes`, with the standard alphabet and padding.
std::string base64(std::string_view bytes);

/// Decodes base64 as etcd's gateway does for fields of type bytes: the standard alphabet or the one for URLs, with or
/// without padding. Line breaks are ignored. Returns false if the text is something else.
bool decode_base64(std::string_view text, std::string& out);

}  // namespace etcdpp::base
