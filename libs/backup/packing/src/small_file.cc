#include <etcdpp/packing/small_file.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>

#include <etcdpp/base/key_pipe.h>

namespace etcdpp::packing {

base::Result<std::string> read_small_file(const std::string& path) {
  constexpr std::size_t kMaxBytes = 1u << 20;
  if (base::is_pipe(path)) return base::read_key_pipe(path, kMaxBytes);
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "re"), std::fclose);
  if (!file) return base::errno_error(errno, path);
  std::string text;
  std::array<char, 4096> piece{};
  while (std::feof(file.get()) == 0) {
    text.append(piece.data(), std::fread(piece.data(), 1, piece.size(), file.get()));
    if (std::ferror(file.get()) != 0) return base::errno_error(errno, path);
    if (text.size() > kMaxBytes) return base::errno_error(EFBIG, path);
  }
  return text;
}

std::string_view take_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line;
}

std::string_view trimmed(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

}  // namespace etcdpp::packing
