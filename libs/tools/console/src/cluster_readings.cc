#include "cluster_readings.h"

#include <utility>

namespace etcdpp::console {

namespace {

using namespace std::chrono_literals;

constexpr auto kBetweenReadings = 1500ms;
/// An examination makes the members hash their databases. It is repeated sooner if the gist of the status changes.
constexpr auto kBetweenExaminations = 60s;
constexpr auto kLongestPause = 5s;
constexpr std::size_t kMaxReadings = 150;

Answer printed_object(const std::string& printed) {
  std::vector<Json> lines = json_lines(printed);
  if (lines.empty()) return refusal("The answers of the members cannot be read.");
  return std::move(lines.front());
}

/// What is different after a change that may have other findings.
std::string gist_of(Json status) {
  std::string gist = std::to_string(status["problems"].size());
  for (Json& member : status["members"]) gist += json_text(member["role"]) + json_text(member["status"]["errors"]);
  return gist;
}

}  // namespace

void ClusterReadings::keep_reading() {
  if (reader_ && reader_->done()) {
    if (base::Result<Reading>& reading = reader_->result()) {
      status_.emplace(std::move(reading->status));
      reading->top["afterPause"] = std::exchange(paused_, false) && !readings_.empty();
      // The plots need the older readings, but not their clients.
      for (Json& older : readings_) older["usage"] = older["prefixes"] = nullptr;
      readings_.push_back(std::move(reading->top));
      if (readings_.size() > kMaxReadings) readings_.pop_front();
    } else {
      status_.emplace(reading.error());
      paused_ = true;
    }
    reader_.reset();
  }
  if (reader_ || Clock::now() < next_reading_) return;
  next_reading_ = Clock::now() + kBetweenReadings;
  reader_.emplace("", [this](base::ProgressBar&) -> base::Result<Reading> {
    ETCDPP_ASSIGN(const LiveCluster::Reading printed, cluster_.read());
    ETCDPP_ASSIGN(Json status, printed_object(printed.status));
    ETCDPP_ASSIGN(Json top, printed_object(printed.top));
    top["time"] = std::chrono::system_clock::now().time_since_epoch() / 1ms;
    return Reading{std::move(status), std::move(top)};
  });
}

void ClusterReadings::keep_examining() {
  if (examiner_ && examiner_->done()) {
    Answer& found = examiner_->result();
    findings_.emplace(found ? *found : Json{{"problems", Json::array({finding(message_of(found.error()))})}});
    examiner_.reset();
  }
  const std::string gist = gist_of(**status_);
  if (gist != examined_gist_) findings_.reset();
  if (examiner_ || (findings_ && Clock::now() < next_examination_)) return;
  examined_gist_ = gist;
  next_examination_ = Clock::now() + kBetweenExaminations;
  examiner_.emplace("", [this](base::ProgressBar&) -> Answer {
    ETCDPP_ASSIGN(const std::string printed, cluster_.examine());
    return printed_object(printed);
  });
}

Answer ClusterReadings::answer() {
  // Whoever comes back to the view must not see the state of the last visit.
  const Clock::time_point now = Clock::now();
  if (now - std::exchange(last_call_, now) > kLongestPause) {
    status_.reset();
    paused_ = true;
    if (reader_ && reader_->done()) reader_.reset();
  }
  keep_reading();
  if (!status_) return Json{{"pending", "asking the members"}};
  if (!*status_) return status_->error();
  keep_examining();
  return Json{{"status", **status_},
              {"examined", findings_.has_value()},
              {"findings", findings_.value_or(**status_)},
              {"readings", readings_}};
}

}  // namespace etcdpp::console
