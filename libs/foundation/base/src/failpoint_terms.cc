#include "failpoint_terms.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace etcdpp::base {

namespace {

/// No number, and no sleep in nanoseconds, is larger.
constexpr double kLargestInTerm = 1e18;

/// Each function takes something from the beginning of the text, if it is there.
class TermReader {
 public:
  explicit TermReader(std::string_view text) : rest_(text) {}

  bool at_end() const { return rest_.empty(); }
  bool take(std::string_view word) {
    if (!rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }

  std::optional<FailpointTerm> term() {
    using enum FailpointTerm::Action;
    FailpointTerm term;
    while (const auto modifier = number()) {
      if (take("*"))
        term.times = static_cast<std::uint64_t>(*modifier);
      else if (take("%"))
        term.percent = *modifier;
      else
        return std::nullopt;
    }
    if (take("sleep(")) {
      const auto nanoseconds = take("\"") ? quoted_time() : number().transform([](double ms) { return ms * 1e6; });
      if (!nanoseconds || *nanoseconds > kLargestInTerm || !take(")")) return std::nullopt;
      term.action = kSleep;
      term.sleep = Duration(static_cast<Duration::rep>(*nanoseconds));
      return term;
    }
    if (take("panic"))
      term.action = kPanic;
    else if (take("print"))
      term.action = kPrint;
    else if (!take("off") && !take("return"))
      return std::nullopt;
    // These actions have no use for their value.
    if (take("(\"") ? !take_through("\")") : take("(") && !take_through(")")) return std::nullopt;
    return term;
  }

 private:
  bool take_through(std::string_view end) {
    rest_.remove_prefix(std::min(rest_.find(end), rest_.size()));
    return take(end);
  }

  std::optional<double> number() {
    double value = 0;
    const auto [end, failed] =
        std::from_chars(rest_.data(), rest_.data() + rest_.size(), value, std::chars_format::fixed);
    if (failed != std::errc() || !(value >= 0 && value <= kLargestInTerm)) return std::nullopt;
    rest_.remove_prefix(static_cast<std::size_t>(end - rest_.data()));
    return value;
  }

  /// A duration as Go writes it, and the closing quote.
  std::optional<double> quoted_time() {
    static constexpr std::pair<std::string_view, double> kUnits[] = {{"ns", 1},  {"us", 1e3}, {"µs", 1e3},  {"ms", 1e6},
                                                                     {"s", 1e9}, {"m", 60e9}, {"h", 3600e9}};
    double nanoseconds = 0;
    do {
      const auto amount = number();
      const auto* const unit = std::ranges::find_if(kUnits, [this](const auto& known) { return take(known.first); });
      if (!amount || unit == std::end(kUnits)) return std::nullopt;
      nanoseconds += *amount * unit->second;
    } while (!take("\""));
    return nanoseconds;
  }

  std::string_view rest_;
};

}  // namespace

std::optional<std::vector<FailpointTerm>> parse_failpoint_terms(std::string_view text) {
  TermReader reader(text);
  std::vector<FailpointTerm> terms;
  do {
    const auto term = reader.term();
    if (!term) return std::nullopt;
    terms.push_back(*term);
  } while (reader.take("->"));
  if (!reader.at_end()) return std::nullopt;
  return terms;
}

}  // namespace etcdpp::base
