#include <etcdpp/base/go_quote.h>
#include <etcdpp/config/duration.h>

#include <array>
#include <cstdint>
#include <limits>
#include <utility>

#include <etcdpp/config/errc.h>
#include <etcdpp/config/typed_time.h>

namespace etcdpp::config {

namespace {

constexpr std::uint64_t kMicrosecond = 1000, kMillisecond = 1000 * kMicrosecond, kSecond = 1000 * kMillisecond;

/// The quotient `value` / `unit` as a decimal number without trailing zeros.
std::string decimal(std::uint64_t value, std::uint64_t unit) {
  std::string text = std::to_string(value / unit);
  std::uint64_t rest = value % unit;
  if (rest == 0) return text;
  text += '.';
  while (rest != 0) {
    rest *= 10;
    text += static_cast<char>('0' + rest / unit);
    rest %= unit;
  }
  return text;
}

}  // namespace

std::string go_duration(base::Duration d) {
  const std::int64_t signed_ns = d.count();
  const std::uint64_t ns = signed_ns < 0 ? 0 - static_cast<std::uint64_t>(signed_ns) : static_cast<std::uint64_t>(signed_ns);
  std::string text = signed_ns < 0 ? "-" : "";
  if (ns == 0) return "0s";
  if (ns < kMicrosecond) return text + std::to_string(ns) + "ns";
  if (ns < kMillisecond) return text + decimal(ns, kMicrosecond) + "µs";
  if (ns < kSecond) return text + decimal(ns, kMillisecond) + "ms";
  const std::uint64_t minutes = ns / (60 * kSecond), hours = minutes / 60;
  if (hours > 0) text += std::to_string(hours) + "h";
  if (minutes > 0) text += std::to_string(minutes % 60) + "m";
  return text + decimal(ns % (60 * kSecond), kSecond) + "s";
}

namespace {

base::Result<base::Duration> read_duration(std::string_view text, bool with_days) {
  static constexpr std::array<std::pair<std::string_view, std::uint64_t>, 8> kUnits{{{"ns", 1},
                                                                                    {"us", kMicrosecond},
                                                                                    {"µs", kMicrosecond},
                                                                                    {"μs", kMicrosecond},
                                                                                    {"ms", kMillisecond},
                                                                                    {"s", kSecond},
                                                                                    {"m", 60 * kSecond},
                                                                                    {"h", 3600 * kSecond}}};
  const auto refuse = [&](std::string what) {
    return base::Error(Errc::kInvalidFlag, "time: " + std::move(what) + " duration " + base::go_quote(text));
  };
  constexpr unsigned __int128 kLimit = std::numeric_limits<std::int64_t>::max();
  std::string_view rest = text;
  bool negative = false;
  if (!rest.empty() && (rest[0] == '-' || rest[0] == '+')) {
    negative = rest[0] == '-';
    rest.remove_prefix(1);
  }
  if (rest == "0") return base::Duration::zero();
  if (rest.empty()) return refuse("invalid");
  unsigned __int128 total = 0;
  while (!rest.empty()) {
    unsigned __int128 whole = 0, fraction = 0, scale = 1;
    std::size_t digits = 0;
    while (!rest.empty() && rest[0] >= '0' && rest[0] <= '9') {
      whole = whole * 10 + static_cast<unsigned>(rest[0] - '0');
      if (whole > kLimit) return refuse("invalid");
      rest.remove_prefix(1);
      ++digits;
    }
    if (!rest.empty() && rest[0] == '.') {
      rest.remove_prefix(1);
      while (!rest.empty() && rest[0] >= '0' && rest[0] <= '9') {
        if (scale < 1'000'000'000'000'000ULL) {
          fraction = fraction * 10 + static_cast<unsigned>(rest[0] - '0');
          scale *= 10;
        }
        rest.remove_prefix(1);
        ++digits;
      }
    }
    if (digits == 0) return refuse("invalid");
    const std::size_t unit_length = std::min(rest.find_first_of(".0123456789"), rest.size());
    const std::string_view unit = rest.substr(0, unit_length);
    if (unit.empty()) return refuse("missing unit in");
    std::uint64_t factor = with_days && unit == "d" ? 86400 * kSecond : 0;
    for (const auto& [name, size] : kUnits) {
      if (name == unit) factor = size;
    }
    if (factor == 0) return refuse("unknown unit " + base::go_quote(unit) + " in");
    rest.remove_prefix(unit_length);
    total += whole * factor + fraction * factor / scale;
    if (total > kLimit) return refuse("invalid");
  }
  const auto ns = static_cast<std::int64_t>(total);
  return base::Duration(negative ? -ns : ns);
}

}  // namespace

base::Result<base::Duration> parse_go_duration(std::string_view text) { return read_duration(text, false); }

base::Result<base::Duration> parse_duration(std::string_view text) {
  auto parsed = read_duration(text, true);
  if (!parsed) parsed.error().context += "; write a duration such as 90s, 36h or 7d";
  return parsed;
}

std::optional<base::Duration> parse_days(std::string_view text) {
  const auto parsed = parse_duration(text);
  return parsed && !text.starts_with('+') && !text.starts_with('-') ? std::optional(*parsed) : std::nullopt;
}

}  // namespace etcdpp::config
