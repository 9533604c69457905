#include <etcdpp/base/failpoint.h>

#include <charconv>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include <etcdpp/base/guarded.h>
#include <etcdpp/base/random.h>

#include "failpoint_terms.h"

namespace etcdpp::base {

namespace {

constexpr Duration kBeforePanic = std::chrono::milliseconds(100);

/// The points that are declared or set. The variable is read once, before the first point is reached.
class Points {
 public:
  Points() {
    const char* const list = std::getenv("GOFAIL_FAILPOINTS");
    if (list && !for_each_failpoint(list, [this](std::string_view name, std::string_view terms) { return enable(name, terms); }))
      std::fprintf(stderr, "etcdpp: GOFAIL_FAILPOINTS: a term is not understood: %s\n", list);
  }

  void declare(std::string_view name) {
    std::lock_guard lock(mutex_);
    points_[std::string(name)].declared = true;
  }

  bool enable(std::string_view name, std::string_view text) {
    auto terms = parse_failpoint_terms(text);
    if (!terms || name.empty()) return false;
    std::lock_guard lock(mutex_);
    Point& point = points_[std::string(name)];
    point = {point.declared, {std::string(text)}, *std::move(terms), std::chrono::steady_clock::now()};
    return true;
  }

  bool disable(std::string_view name) {
    std::lock_guard lock(mutex_);
    const auto point = points_.find(name);
    if (point == points_.end()) return false;
    return !std::exchange(point->second, {point->second.declared}).terms.empty();
  }

  /// The term that applies now. That of a panic sleeps for what is left of kBeforePanic.
  FailpointTerm reach(std::string_view name) {
    std::lock_guard lock(mutex_);
    const auto found = points_.find(name);
    if (found == points_.end()) return {};
    Point& point = found->second;
    for (FailpointTerm& term : point.terms) {
      if (term.times == 0 || static_cast<double>(random_.below(1'000'000)) >= term.percent * 10'000) continue;
      --term.times;
      ++point.state.count;
      if (term.action == FailpointTerm::Action::kPanic) term.sleep = point.enabled_at + kBeforePanic - std::chrono::steady_clock::now();
      return term;
    }
    return {};
  }

  std::map<std::string, FailpointState> states() {
    std::lock_guard lock(mutex_);
    std::map<std::string, FailpointState> states;
    for (const auto& [name, point] : points_)
      if (point.declared) states[name] = point.state;
    return states;
  }

 private:
  struct Point {
    bool declared = false;
    FailpointState state{};
    std::vector<FailpointTerm> terms{};
    Instant enabled_at{};
  };

  std::mutex mutex_;
  std::map<std::string, Point, std::less<>> points_ ETCDPP_GUARDED_BY(mutex_);
  Random random_ ETCDPP_GUARDED_BY(mutex_){random_seed()};
};

Points& points() {
  static Points all;
  return all;
}

bool enable_from_nth_time(std::string_view name, std::string_view term) {
  const std::size_t star = term.find('*');
  if (star == std::string_view::npos) return points().enable(name, term);
  unsigned nth = 0;
  if (std::from_chars(term.data(), term.data() + star, nth).ptr != term.data() + star || nth == 0) return false;
  return points().enable(name, std::to_string(nth - 1) + "*off->" + std::string(term.substr(star + 1)));
}

}  // namespace

void reach_failpoint(std::string_view name) {
  const FailpointTerm term = points().reach(name);
  std::this_thread::sleep_for(term.sleep);
  const bool panics = term.action == FailpointTerm::Action::kPanic;
  if (panics || term.action == FailpointTerm::Action::kPrint)
    std::fprintf(stderr, "etcdpp: failpoint %s: %.*s\n", panics ? "panic" : "print", static_cast<int>(name.size()), name.data());
  if (panics) std::_Exit(2);
}

bool for_each_failpoint(std::string_view list, const std::function<bool(std::string_view, std::string_view)>& visit) {
  while (!list.empty()) {
    const std::string_view one = list.substr(0, list.find(';'));
    list.remove_prefix(one.size() + (one.size() < list.size() ? 1 : 0));
    const std::size_t equals = one.find('=');
    if (!one.empty() && (equals == std::string_view::npos || !visit(one.substr(0, equals), one.substr(equals + 1)))) return false;
  }
  return true;
}

bool enable_failpoint(std::string_view name, std::string_view terms) { return points().enable(name, terms); }
bool disable_failpoint(std::string_view name) { return points().disable(name); }
std::map<std::string, FailpointState> failpoint_states() { return points().states(); }
bool set_failpoint(std::string_view name, std::string_view term) { return enable_from_nth_time(name, term); }
bool set_failpoints(std::string_view list) { return for_each_failpoint(list, enable_from_nth_time); }

bool declare_failpoint(std::string_view name) {
  points().declare(name);
  return true;
}

}  // namespace etcdpp::base
