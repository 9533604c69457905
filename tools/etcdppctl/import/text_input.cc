#include "text_input.h"

#include <algorithm>
#include <string_view>

#include <etcdpp/base/utf8.h>

namespace etcdpp::ctl {
namespace {

base::Error unreadable_text(std::string why) {
  return {std::make_error_code(std::errc::invalid_argument), std::move(why)};
}

}  // namespace

bool TextInput::skip_space() {
  for (int_type c = sgetc(); c != traits_type::eof(); c = snextc())
    if (c != ' ' && c != '\t' && c != '\r' && c != '\n') return true;
  return false;
}

std::uint64_t TextInput::line() const {
  const char* const last = gptr() > eback() ? gptr() - 1 : gptr();
  return 1 + earlier_lines_ + static_cast<std::uint64_t>(std::count(static_cast<const char*>(eback()), last, '\n'));
}

TextInput::int_type TextInput::underflow() {
  earlier_lines_ += static_cast<std::uint64_t>(std::ranges::count(text_, '\n'));
  text_.clear();
  while (text_.empty() && !ended_ && status_) status_ = refill();
  if (!status_) text_.clear();
  setg(text_.data(), text_.data(), text_.data() + text_.size());
  return text_.empty() ? traits_type::eof() : traits_type::to_int_type(text_.front());
}

base::Result<> TextInput::refill() {
  ETCDPP_ASSIGN(const base::BytesView bytes, read_());
  raw_ += bytes;
  if (encoding_ == Encoding::kUnknown) {
    if (raw_.size() < 3 && !bytes.empty()) return {};
    if (raw_.starts_with("\x1f\x8b") || raw_.starts_with("\x28\xb5\x2f"))
      return unreadable_text("the file is compressed; unpack it, or pipe it into `import -`");
    encoding_ = raw_.starts_with("\xff\xfe")   ? Encoding::kUtf16Little
                : raw_.starts_with("\xfe\xff") ? Encoding::kUtf16Big
                                               : Encoding::kUtf8;
    raw_.erase(0, encoding_ != Encoding::kUtf8 ? 2 : raw_.starts_with("\xef\xbb\xbf") ? 3 : 0);
  }
  if (encoding_ == Encoding::kUtf8) text_.swap(raw_);
  if (encoding_ != Encoding::kUtf8) ETCDPP_TRY(convert_utf16());
  ended_ = bytes.empty() && text_.empty();
  if (ended_ && !raw_.empty()) return unreadable_text("the file is cut off within a character; export the keys again");
  text_bytes_ += text_.size();
  if (text_bytes_ > max_text_bytes_)
    return unreadable_text("line " + std::to_string(earlier_lines_ + 1) + ": a text is longer than " +
                           std::to_string(max_text_bytes_ >> 20) + " MiB, which no cluster accepts");
  return {};
}

base::Result<> TextInput::convert_utf16() {
  const auto unit_at = [this](std::size_t at) {
    const std::size_t high = encoding_ == Encoding::kUtf16Big ? 0 : 1;
    return static_cast<char32_t>(static_cast<unsigned char>(raw_[at + high]) << 8 |
                                 static_cast<unsigned char>(raw_[at + 1 - high]));
  };
  std::size_t at = 0;
  for (; at + 2 <= raw_.size(); at += 2) {
    char32_t point = unit_at(at);
    if (point >= 0xd800 && point < 0xe000) {
      if (at + 4 > raw_.size()) break;
      const char32_t second = unit_at(at += 2);
      if (point >= 0xdc00 || second < 0xdc00 || second >= 0xe000)
        return unreadable_text("the file begins as UTF-16, but has an invalid character; save it as UTF-8");
      point = 0x10000 + ((point - 0xd800) << 10) + (second - 0xdc00);
    }
    base::append_utf8(point, text_);
  }
  raw_.erase(0, at);
  return {};
}

}  // namespace etcdpp::ctl
