#include <etcdpp/config/typed_time.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <span>
#include <string>

#include <etcdpp/base/go_quote.h>
#include <etcdpp/base/text.h>
#include <etcdpp/config/errc.h>

namespace etcdpp::config {
namespace {

/// The orders in which programs print the parts, after an optional weekday. I is a date in digits that begins with the
/// year, D a day, N the name of a month, Y a year, C the time of day, and Z the zone.
constexpr std::array<std::string_view, 5> kDateForms{"ICZ", "DNYCZ", "NDYCZ", "NDCZY", "NDCYZ"};
constexpr std::array<std::string_view, 7> kWeekdayNames{"sunday",   "monday", "tuesday", "wednesday",
                                                        "thursday", "friday", "saturday"};
constexpr std::array<std::string_view, 12> kMonthNames{"january",   "february", "march",    "april",
                                                       "may",       "june",     "july",     "august",
                                                       "september", "october",  "november", "december"};
constexpr std::array<std::string_view, 3> kUtcNames{"z", "utc", "gmt"};
constexpr std::string_view kDecimalDigits = "0123456789";
constexpr std::string_view kLowerCaseLetters = "abcdefghijklmnopqrstuvwxyz";

/// Reads a text in lower case from the left, in one of kDateForms.
class DateReader {
 public:
  explicit DateReader(std::string_view text) : rest_(text) {}

  /// Returns the milliseconds since 1970, as if the time were in UTC unless has_zone().
  std::optional<std::int64_t> read(std::string_view form) {
    const std::optional<unsigned> weekday = name_among(kWeekdayNames);
    for (const char part : form) {
      skip(" ,");
      read_part(part);
    }
    const std::chrono::year_month_day date{std::chrono::year(year_), std::chrono::month(static_cast<unsigned>(month_)),
                                           std::chrono::day(static_cast<unsigned>(day_))};
    if (!good_ || !rest_.empty() || !date.ok()) return std::nullopt;
    if (weekday && std::chrono::weekday(*weekday) != std::chrono::weekday(date)) return std::nullopt;
    const auto at = std::chrono::sys_days(date) + time_of_day_ - offset_.value_or(std::chrono::minutes(0));
    return at.time_since_epoch() / std::chrono::milliseconds(1);
  }
  bool has_zone() const { return offset_.has_value(); }

 private:
  void read_part(char part) {
    if (part == 'I') read_date_in_digits();
    if (part == 'D') day_ = number(1, 2, 31);
    if (part == 'N') month_ = static_cast<int>(name_among(kMonthNames).value_or(kMonthNames.size())) + 1;
    if (part == 'Y') year_ = number(4, 4, 9999);
    if (part == 'C') read_time_of_day();
    if (part == 'Z') read_zone();
  }

  void read_date_in_digits() {
    year_ = number(4, 4, 9999);
    const bool separated = take("-") || take("/");
    month_ = number(separated ? 1 : 2, 2, 12);
    good_ &= separated == (take("-") || take("/"));
    day_ = number(separated ? 1 : 2, 2, 31);
    good_ &= take("t") || take(" ");
  }

  void read_time_of_day() {
    int hour = number(rest_.find(':') == 1 ? 1 : 2, 2, 23);
    const bool separated = take(":");
    time_of_day_ = std::chrono::minutes(number(2, 2, 59));
    if (separated ? take(":") : !run_of(kDecimalDigits).empty()) {
      time_of_day_ += std::chrono::seconds(number(2, 2, 60));
      if (take(".") || take(",")) read_fraction();
    }
    skip(" ");
    if (const std::string_view half = run_of(kLowerCaseLetters); half == "am" || half == "pm") {
      good_ &= take(half) && hour >= 1 && hour <= 12;
      hour = hour % 12 + (half == "pm" ? 12 : 0);
    }
    time_of_day_ += std::chrono::hours(hour);
  }

  /// The digits after the third are dropped.
  void read_fraction() {
    const std::string_view digits = run_of(kDecimalDigits);
    good_ &= !digits.empty();
    for (std::size_t i = 0, weight = 100; i < digits.size() && weight > 0; ++i, weight /= 10)
      time_of_day_ += std::chrono::milliseconds(static_cast<int>(weight) * (digits[i] - '0'));
    take(digits);
  }

  void read_zone() {
    const std::string_view name = run_of(kLowerCaseLetters);
    take(name);
    if (!name.empty() && !is_utc(name)) return;
    offset_ = name == "z" ? std::nullopt : read_offset();
    if (!offset_) {
      if (!name.empty()) offset_.emplace(0);
      return;
    }
    // Go repeats the zone after the offset: "+0100 CET", "+0400 +04".
    if (!take(" ")) return;
    const std::string_view repeated = run_of(kLowerCaseLetters);
    take(repeated);
    if (is_utc(repeated)) good_ &= offset_->count() == 0;
    if (repeated.empty()) good_ &= read_offset().value_or(*offset_) == *offset_;
    good_ &= repeated.empty() || repeated.ends_with('t') || repeated == "utc" || repeated == "msk";
  }

  std::optional<std::chrono::minutes> read_offset() {
    const bool east = take("+");
    if (!east && !take("-")) return std::nullopt;
    int minutes = 60 * number(2, 2, 23);
    if (take(":") || !run_of(kDecimalDigits).empty()) minutes += number(2, 2, 59);
    return std::chrono::minutes(east ? minutes : -minutes);
  }

  static bool is_utc(std::string_view name) { return std::ranges::find(kUtcNames, name) != kUtcNames.end(); }

  /// A name may be cut to three letters or more.
  std::optional<unsigned> name_among(std::span<const std::string_view> names) {
    const std::string_view word = run_of(kLowerCaseLetters);
    for (unsigned i = 0; i < names.size(); ++i)
      if (word.size() >= 3 && names[i].starts_with(word) && take(word)) return i;
    return std::nullopt;
  }

  int number(std::size_t min_digits, std::size_t max_digits, int max) {
    const std::string_view digits = run_of(kDecimalDigits).substr(0, max_digits);
    int value = 0;
    for (const char digit : digits) value = 10 * value + (digit - '0');
    good_ &= take(digits) && digits.size() >= min_digits && value <= max;
    return value;
  }

  std::string_view run_of(std::string_view characters) const {
    return rest_.substr(0, rest_.find_first_not_of(characters));
  }
  void skip(std::string_view characters) { take(run_of(characters)); }
  bool take(std::string_view wanted) {
    if (!rest_.starts_with(wanted)) return false;
    rest_.remove_prefix(wanted.size());
    return true;
  }

  std::string_view rest_;
  bool good_ = true;
  int year_ = 0, month_ = 0, day_ = 0;
  std::chrono::milliseconds time_of_day_{};
  std::optional<std::chrono::minutes> offset_;
};

}  // namespace

base::Result<TypedTime> parse_time(std::string_view flag, std::string_view text, std::int64_t now_milliseconds) {
  // Pasted text often has white space around it.
  std::string plain(base::trimmed(text));
  if (const auto ago = parse_duration(plain); ago && *ago >= base::Duration::zero())
    return TypedTime{now_milliseconds - *ago / std::chrono::milliseconds(1), true};
  if (plain.starts_with('@') && plain.find_first_not_of(".0123456789", 1) == std::string::npos)
    if (const auto since_1970 = parse_duration(plain.substr(1) + "s"))
      return TypedTime{*since_1970 / std::chrono::milliseconds(1), false};

  plain = base::lower_case(plain);
  std::string hint;
  for (const std::string_view form : kDateForms) {
    DateReader reader(plain);
    const std::optional<std::int64_t> time = reader.read(form);
    if (time && reader.has_zone()) return TypedTime{*time, false};
    if (time) hint = "; give its time zone as UTC, or as an offset such as +01:00";
  }
  const std::string expected = " is a time such as 2026-03-01T12:00:00Z, or a duration before now such as 10m or 2d";
  return base::Error(Errc::kInvalidFlag, std::string(flag) + expected + ", not " + base::go_quote(text) + hint);
}

}  // namespace etcdpp::config
