#include "report.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <set>
#include <string>
#include <thread>
#include <utility>

namespace etcdpp::console {

namespace {

// These keep a report at a few megabytes.
constexpr std::size_t kMaxSpaceLevels = 120;
constexpr std::size_t kMaxDamagedPlaces = 20;
/// A rate needs two readings, and a line two rates.
constexpr std::size_t kReadingsInReport = 3;

class Gatherer {
 public:
  Gatherer(const std::function<Json(const Question&)>& ask, const base::ProgressBar::Sink& terminal)
      : ask_(ask), terminal_(terminal) {}

  Json gather() {
    Json about = keep({"about"});
    if (about["live"] == true) {
      keep({"cluster"},
           [](Json& got) { return got["examined"] == true && got["readings"].size() >= kReadingsInReport; });
    }
    for (std::size_t i = 0; i < about["sources"].size(); ++i) {
      const std::string source = std::to_string(i);
      if (about["live"] == false) keep({"start", {{"source", source}}});
      if (about["sources"][i]["database"] == true) keep_space(source);
      if (about["sources"][i]["database"] == true && about["live"] == false) {
        keep({"database", {{"source", source}}});
        keep({"check", {{"source", source}}});
      }
      if (about["sources"][i]["log"] == true) keep_log(source);
    }
    if (about["live"] == false) keep_partings();
    if (terminal_) terminal_("\r\x1b[K");
    return std::move(kept_);
  }

 private:
  /// Waits for the answer, and until it is `complete`.
  Json keep(const Question& question, const std::function<bool(Json&)>& complete = {}) {
    for (;;) {
      Json got = ask_(question);
      if (got.contains("error") || (!got.contains("pending") && (!complete || complete(got)))) {
        kept_.push_back({{"what", question.what}, {"parameters", question.parameters}, {"answer", got}});
        return got;
      }
      if (terminal_) terminal_("\r" + got.value("pending", "measuring the rates") + "\x1b[K");
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
  }

  /// The levels that are the fewest clicks away, and of those the largest.
  void keep_space(const std::string& source) {
    std::deque<Json> open{Json::object()};
    std::set<std::string> seen;
    const auto offer = [&](const Json& opens) {
      if (opens.is_object() && seen.insert(json_text(opens)).second) open.push_back(opens);
    };
    for (const char* by : {"resource", "namespace", "prefix"}) offer(Json{{"by", by}});
    for (std::size_t levels = 0; !open.empty() && levels < kMaxSpaceLevels; ++levels, open.pop_front()) {
      Question question{"space", {{"source", source}}};
      for (const auto& each : open.front().items()) question.parameters[each.key()] = each.value().get<std::string>();
      Json got = keep(question);
      for (Json& part : got["whole"]["parts"]) offer(part["opens"]);
      for (Json& part : got["whole"]["parts"])
        for (Json& inner : part["parts"]) offer(inner["opens"]);
    }
  }

  void keep_log(const std::string& source) {
    Json log = keep({"log", {{"source", source}}});
    if (log.contains("error")) return;
    const auto keep_frames = [&](Json& place) {
      keep({"frames",
            {{"source", source},
             {"segment", place["segment"].dump()},
             {"offset", place["offset"].dump()},
             {"bare", "1"}}});
    };
    keep_frames(log["decided"]);
    for (std::size_t i = 0; i < std::min(log["damage"].size(), kMaxDamagedPlaces); ++i) keep_frames(log["damage"][i]);
  }

  void keep_partings() {
    Json partings = keep({"partings"});
    for (Json& pair : partings["pairs"]) {
      if (!pair.contains("parts")) continue;
      for (const char* side : {"a", "b"})
        keep({"frames", {{"source", pair[side].dump()}, {"index", pair["parts"].dump()}, {"bare", "1"}}});
    }
  }

  const std::function<Json(const Question&)>& ask_;
  const base::ProgressBar::Sink& terminal_;
  Json kept_ = Json::array();
};

}  // namespace

Json gather_report(const std::function<Json(const Question&)>& ask, const base::ProgressBar::Sink& terminal) {
  return Gatherer(ask, terminal).gather();
}

}  // namespace etcdpp::console
