#include <etcdpp/base/rfc3339.h>

#include <chrono>
#include <cstdio>

namespace etcdpp::base {

namespace {

/// Reads the numbers of a time from the left. Everything must have its exact width.
class TimeText {
 public:
  explicit TimeText(std::string_view text) : text_(text) {}

  int number(std::size_t digits, int least, int most) {
    int value = 0;
    for (std::size_t i = 0; i < digits; ++i) value = value * 10 + digit();
    good_ &= least <= value && value <= most;
    return value;
  }
  bool take(char wanted) {
    if (text_.empty() || text_.front() != wanted) return false;
    text_.remove_prefix(1);
    return true;
  }
  void must_take(char wanted) { good_ &= take(wanted); }
  /// Three digits count. Missing ones are zeros.
  int milliseconds() {
    int value = 0, digits = 0;
    for (; digits < 9 && !text_.empty() && text_.front() >= '0' && text_.front() <= '9'; ++digits) {
      const int next = digit();
      if (digits < 3) value = value * 10 + next;
    }
    good_ &= digits > 0;
    for (; digits < 3; ++digits) value *= 10;
    return value;
  }
  bool at_good_end() const { return good_ && text_.empty(); }

 private:
  int digit() {
    if (text_.empty() || text_.front() < '0' || text_.front() > '9') return good_ = false, 0;
    const int value = text_.front() - '0';
    text_.remove_prefix(1);
    return value;
  }

  std::string_view text_;
  bool good_ = true;
};

template <typename Ticks>
std::string utc_text(Ticks since_1970, int digits) {
  using namespace std::chrono;
  const sys_time<Ticks> at{since_1970};
  const auto midnight = floor<days>(at);
  const year_month_day date(midnight);
  const hh_mm_ss time(at - midnight);
  char text[64];
  std::snprintf(text, sizeof text, "%04d-%02u-%02uT%02d:%02d:%02d.%0*dZ", static_cast<int>(date.year()), static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                static_cast<int>(time.hours().count()), static_cast<int>(time.minutes().count()), static_cast<int>(time.seconds().count()), digits, static_cast<int>(time.subseconds().count()));
  return text;
}

}  // namespace

std::string rfc3339(std::int64_t wall_milliseconds) { return utc_text(std::chrono::milliseconds(wall_milliseconds), 3); }
std::string rfc3339_microseconds(std::int64_t wall_microseconds) { return utc_text(std::chrono::microseconds(wall_microseconds), 6); }

std::optional<std::int64_t> parse_rfc3339(std::string_view text) {
  using namespace std::chrono;
  TimeText in(text);
  const int year_number = in.number(4, 0, 9999);
  in.must_take('-');
  const int month_number = in.number(2, 1, 12);
  in.must_take('-');
  const int day_number = in.number(2, 1, 31);
  if (!in.take('T')) in.must_take('t');
  const int hour = in.number(2, 0, 23);
  in.must_take(':');
  const int minute = in.number(2, 0, 59);
  in.must_take(':');
  const int second = in.number(2, 0, 60);
  const int fraction = in.take('.') ? in.milliseconds() : 0;
  int offset_minutes = 0;
  if (!in.take('Z') && !in.take('z')) {
    const bool east = in.take('+');
    if (!east) in.must_take('-');
    const int hours_east = in.number(2, 0, 23);
    in.must_take(':');
    offset_minutes = (hours_east * 60 + in.number(2, 0, 59)) * (east ? 1 : -1);
  }
  const year_month_day date{year(year_number), month(static_cast<unsigned>(month_number)), day(static_cast<unsigned>(day_number))};
  if (!in.at_good_end() || !date.ok()) return std::nullopt;
  const auto at = sys_days(date) + hours(hour) + minutes(minute - offset_minutes) + seconds(second) + milliseconds(fraction);
  return duration_cast<milliseconds>(at.time_since_epoch()).count();
}

}  // namespace etcdpp::base
