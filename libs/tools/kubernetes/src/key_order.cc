#include "key_order.h"

#include <algorithm>
#include <cstdint>

namespace etcdpp::kubernetes {

namespace {

bool is_numeral(char c) { return c >= '0' && c <= '9'; }
// Beyond ASCII, almost everything in names is a letter, but for the signs of Latin-1, the blocks of signs from U+2000 to
// U+2BFF, and emojis.
bool begins_with_letter(std::string_view text) {
  const char c = text.front();
  if (static_cast<unsigned char>(c) < 0x80) return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  const std::string_view character = text.substr(0, 2);
  if (character == "\xc3\x97" || character == "\xc3\xb7") return false;
  if (c == '\xc2') return character == "\xc2\xaa" || character == "\xc2\xb5" || character == "\xc2\xba";
  return !text.starts_with("\xf0\x9f") && !(c == '\xe2' && text.size() > 1 && static_cast<unsigned char>(text[1]) < 0xb0);
}

struct Digits {
  std::int64_t value = 0;
  std::size_t end = 0;
};

// The number that the digits from `at` on mean. As in Go, it may overflow.
Digits read_digits(std::string_view text, std::size_t at, bool behind_other_digits) {
  std::uint64_t value = behind_other_digits ? 1 : 0;
  for (; at < text.size() && is_numeral(text[at]); ++at) value = value * 10 + static_cast<std::uint64_t>(text[at] - '0');
  return {static_cast<std::int64_t>(value), at};
}

// Whether the digits directly before `at` contain another one than 0. Then a 0 at `at` is not a leading one.
bool continues_number(std::string_view text, std::size_t at) {
  while (at > 0 && is_numeral(text[at - 1]))
    if (text[--at] != '0') return true;
  return false;
}

}  // namespace

bool comes_before(std::string_view a, std::string_view b) {
  auto at = static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
  if (at == a.size() || at == b.size()) return a.size() < b.size();
  while (at > 0 && (static_cast<unsigned char>(a[at]) & 0xc0) == 0x80) --at;  // to the beginning of the character
  const bool letter_a = begins_with_letter(a.substr(at)), letter_b = begins_with_letter(b.substr(at));
  if (letter_a && letter_b) return a.substr(at) < b.substr(at);
  if (letter_a || letter_b) return letter_b;
  const bool behind = (a[at] == '0' || b[at] == '0') && continues_number(a, at);
  const Digits number_a = read_digits(a, at, behind), number_b = read_digits(b, at, behind);
  if (number_a.value != number_b.value) return number_a.value < number_b.value;
  if (number_a.end != number_b.end) return number_a.end < number_b.end;
  return a.substr(at) < b.substr(at);
}

void sort_members(Node::Map& members) {
  const auto before = [](const Member& a, const Member& b) { return comes_before(a.name, b.name); };
  if (!std::ranges::is_sorted(members, before)) std::ranges::stable_sort(members, before);
  std::size_t kept = 0;
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (i + 1 < members.size() && members[i].name == members[i + 1].name) continue;
    if (kept != i) members[kept] = std::move(members[i]);
    ++kept;
  }
  members.erase(members.begin() + static_cast<std::ptrdiff_t>(kept), members.end());
}

}  // namespace etcdpp::kubernetes
