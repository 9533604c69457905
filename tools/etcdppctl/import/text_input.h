#pragma once

#include <cstddef>
#include <cstdint>
#include <streambuf>
#include <string>

#include "key_file.h"

namespace etcdpp::ctl {

/// Gives a parser the bytes of a file as UTF-8, and counts the lines. PowerShell redirects output in UTF-16, which is
/// converted if it begins with a byte order mark. After an error, the input ends. One owner.
class TextInput final : public std::streambuf {
 public:
  /// `read` must outlive this object.
  TextInput(const ReadBytes& read, std::size_t max_text_bytes) : read_(read), max_text_bytes_(max_text_bytes) {}

  /// Returns false if only white space is left.
  bool skip_space();
  /// The parser holds no earlier bytes. It is an error if it takes more than the limit before the next call.
  void begin_text() { text_bytes_ = 0; }

  /// The line of the last byte that was taken, from 1.
  std::uint64_t line() const;
  bool has_ended() const { return ended_; }
  const base::Result<>& status() const { return status_; }

 private:
  enum class Encoding { kUnknown, kUtf8, kUtf16Little, kUtf16Big };

  int_type underflow() override;
  base::Result<> refill();
  base::Result<> convert_utf16();

  const ReadBytes& read_;
  const std::size_t max_text_bytes_;
  base::Result<> status_;
  Encoding encoding_ = Encoding::kUnknown;
  /// The bytes that are read but not converted, and those that the parser takes.
  std::string raw_;
  std::string text_;
  std::uint64_t earlier_lines_ = 0;
  std::size_t text_bytes_ = 0;
  bool ended_ = false;
};

}  // namespace etcdpp::ctl
