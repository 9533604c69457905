#include <etcdpp/console/console.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <deque>
#include <mutex>
#include <optional>
#include <utility>

#include <etcdpp/inspect/database/source.h>

#include "changes.h"
#include "cluster_readings.h"
#include "database_facts.h"
#include "job.h"
#include "key_lists.h"
#include "key_store.h"
#include "key_story.h"
#include "logs.h"
#include "page.h"
#include "readable.h"
#include "report.h"
#include "space.h"

namespace etcdpp::console {

/// A path, or the cluster, and the work on it that has begun.
struct Shown {
  std::string path;
  bool has_database = false;
  bool has_log = false;
  const inspect::log::WalSource* archive = nullptr;
  std::optional<Job<KeyStore>> keys{};
  std::optional<Job<LogMap>> log{};
  std::optional<Job<Json>> start{}, facts{}, check{};
};

namespace {

/// Whether the keys cost so little that they are read again without asking, and are kept beside those of other paths.
bool is_small(Job<KeyStore>& keys) {
  constexpr std::size_t kChanges = 50'000;
  constexpr std::uint64_t kBytes = 16 << 20;
  if (!keys.result()) return true;
  const KeyCatalog& catalog = keys.result()->catalog();
  if (catalog.events().size() > kChanges) return false;
  std::uint64_t bytes = 0;
  for (std::size_t position = 0; position < catalog.size(); ++position) bytes += catalog.key(position).usage().bytes;
  return bytes <= kBytes;
}

Answer as_it_is(const Json& json) {
  return json;
}

}  // namespace

class Console::Answers {
 public:
  Answers(base::Env& env, Subject subject) : env_(env), subject_(std::move(subject)) {}

  base::Result<> begin() {
    if (subject_.cluster) {
      readings_.emplace(*subject_.cluster);
      shown_.emplace_back().has_database = true;
      return {};
    }
    for (const std::string& path : subject_.paths) ETCDPP_TRY(add_path(path));
    for (Shown& each : shown_) {
      if (!each.has_log) continue;
      each.log.emplace("reading the log",
                       [this, &each](base::ProgressBar& bar) { return map_log(env_, each.path, bar); });
    }
    if (const auto first = std::ranges::find_if(shown_, &Shown::has_database); first != shown_.end()) keys_of(*first);
    return {};
  }

  Json answer(const Question& question) {
    Answer found = route(question);
    return found ? std::move(*found) : Json{{"error", message_of(found.error())}};
  }

 private:
  base::Result<> add_path(const std::string& path) {
    Shown& added = shown_.emplace_back();
    added.path = path;
    if (const auto archive = subject_.archives.find(path); archive != subject_.archives.end()) {
      added.archive = archive->second;
      return {};
    }
    added.has_log = env_.exists(path) && LogMap::exists(env_, path);
    const auto file = inspect::database::find_database(env_, path);
    if (!file) return added.has_log ? base::Result<>() : file.error();
    // A data directory is shown whatever has become of its database.
    added.has_database = *file != path || !added.has_log;
    if (added.has_log) return {};
    ETCDPP_ASSIGN(const auto engine, inspect::database::detect_engine(env_, *file));
    if (!engine)
      return refusal(*file + " is neither a database nor a snapshot of etcdpp or etcd, nor a segment of a log");
    return {};
  }

  Answer route(const Question& question) {
    const std::string& what = question.what;
    if (what == "about") return about();
    if (what == "cluster" && readings_) return readings_->answer();
    if (what == "refresh" && readings_) return refresh(!parameter(question, "force").empty());
    if (what == "partings") return partings();
    ETCDPP_ASSIGN(const std::int64_t source, number(question, "source"));
    if (std::cmp_greater_equal(source, shown_.size())) return refusal("There is no path with this number.");
    Shown& shown = shown_[static_cast<std::size_t>(source)];

    if (what == "history") return history_of(shown, question);
    if (shown.archive != nullptr) return refusal("An archive has only a history.");
    if (what == "start" && !readings_) return start_of(shown).answer(as_it_is);
    if (what == "log" || what == "frames") {
      if (!shown.log) return refusal("There is no log here.");
      return shown.log->answer(
          [&](const LogMap& map) { return what == "log" ? Answer(outline_json(map)) : list_frames(map, question); });
    }
    if (!shown.has_database) return refusal("There is no database here.");
    if (what == "database" && !readings_) return facts_of(shown).answer(as_it_is);
    if (what == "check" && !readings_) return check_of(shown).answer(as_it_is);
    if (what != "keys" && what != "key" && what != "space" && what != "lease")
      return refusal("There is no such question.");
    return keys_of(shown).answer([&](const KeyStore& store) {
      if (what == "keys") return list_keys(store, question);
      if (what == "key") return tell_key(store, question);
      if (what == "space") return divide_space(store, subject_.layout, question);
      const std::string_view digits = parameter(question, "id");
      std::uint64_t id = 0;
      std::from_chars(digits.data(), digits.data() + digits.size(), id, 16);
      return store.lease(static_cast<std::int64_t>(id));
    });
  }

  Json about() const {
    Json sources = Json::array();
    for (const Shown& each : shown_) {
      sources.push_back({{"name", readable_line(readings_ ? subject_.title : each.path)},
                         {"database", each.has_database},
                         {"archive", each.archive != nullptr},
                         {"log", each.has_log}});
    }
    return {{"live", readings_.has_value()},
            {"prefix", readable_line(subject_.prefix)},
            {"time", std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1)},
            {"sources", std::move(sources)}};
  }

  /// Drops the keys of the cluster if they are out of date, so that the next question reads them again.
  Answer refresh(bool whatever_it_costs) {
    std::optional<Job<KeyStore>>& keys = shown_.front().keys;
    if (!keys || !keys->done()) return Json::object();
    if (!keys->result()) {
      keys.reset();
      return Json::object();
    }
    ETCDPP_ASSIGN(const std::int64_t revision, subject_.cluster->revision(subject_.prefix));
    // A compaction does not change the revision, so a small store is always read again.
    if (!whatever_it_costs && !is_small(*keys))
      return Json{{"revision", revision}, {"shown", keys->result()->catalog().revision()}};
    keys.reset();
    return Json::object();
  }

  Job<KeyStore>& keys_of(Shown& shown) {
    if (shown.keys) return *shown.keys;
    for (Shown& other : shown_)
      if (other.keys && other.keys->done() && !is_small(*other.keys)) other.keys.reset();
    return shown.keys.emplace("reading the keys", [this, &shown](base::ProgressBar& bar) {
      const std::scoped_lock turn(much_memory_);
      return readings_ ? KeyStore::of_cluster(env_, subject_, bar) : KeyStore::of_file(env_, subject_, shown.path, bar);
    });
  }

  Job<Json>& start_of(Shown& shown) {
    if (shown.start) return *shown.start;
    return shown.start.emplace("looking for damage", [this, &shown](base::ProgressBar& bar) {
      const std::scoped_lock turn(much_memory_);
      return describe_start(env_, shown.path, bar);
    });
  }

  Job<Json>& facts_of(Shown& shown) {
    if (shown.facts) return *shown.facts;
    return shown.facts.emplace("opening the database", [this, &shown](base::ProgressBar& bar) {
      return describe_database(env_, shown.path, bar);
    });
  }

  Job<Json>& check_of(Shown& shown) {
    if (shown.check) return *shown.check;
    return shown.check.emplace("checking the database", [this, &shown](base::ProgressBar& bar) {
      const std::scoped_lock turn(much_memory_);
      return verify_database(env_, shown.path, bar);
    });
  }

  Answer history_of(const Shown& shown, const Question& question) {
    constexpr std::size_t kMaxHistories = 16;
    if (!shown.has_log && shown.archive == nullptr) return refusal("There is no WAL here.");
    if (!histories_.contains(question.parameters) && histories_.size() == kMaxHistories &&
        std::erase_if(histories_, [](const auto& each) { return each.second.done(); }) == 0)
      return Json{{"pending", "waiting for other searches"}};
    const auto read = [this, &shown, question](base::ProgressBar& bar) {
      const std::scoped_lock turn(much_memory_);
      inspect::log::WalSource files;
      files.parts.push_back({shown.path});
      return list_changes(env_, shown.archive != nullptr ? *shown.archive : files, subject_, question, bar);
    };
    return histories_.try_emplace(question.parameters, "reading the history", read).first->second.answer(as_it_is);
  }

  Answer partings() {
    if (!partings_) {
      std::vector<std::string> paths;
      paths.reserve(shown_.size());
      for (const Shown& each : shown_) paths.push_back(each.has_log ? each.path : "");
      partings_.emplace("comparing the logs", [this, paths](base::ProgressBar& bar) {
        const std::scoped_lock turn(much_memory_);
        return compare_logs(env_, paths, bar);
      });
    }
    return partings_->answer(as_it_is);
  }

  base::Env& env_;
  const Subject subject_;
  /// Jobs that need memory for each key or entry take turns.
  std::mutex much_memory_;  // guards no data
  std::optional<ClusterReadings> readings_;
  std::deque<Shown> shown_;
  std::optional<Job<Json>> partings_;
  std::map<decltype(Question::parameters), Job<Json>> histories_;
};

Console::Console(std::unique_ptr<Answers> answers) : answers_(std::move(answers)) {}
Console::~Console() = default;

base::Result<std::unique_ptr<Console>> Console::open(base::Env& env, Subject subject) {
  if (subject.paths.size() > kMaxPaths) return refusal("at most " + std::to_string(kMaxPaths) + " paths can be shown");
  auto answers = std::make_unique<Answers>(env, std::move(subject));
  ETCDPP_TRY(answers->begin());
  return std::unique_ptr<Console>(new Console(std::move(answers)));
}

std::string Console::answer(const Question& question) {
  return json_text(answers_->answer(question));
}

std::string Console::report(const base::ProgressBar::Sink& terminal) {
  const auto ask = [this](const Question& question) { return answers_->answer(question); };
  return report_page(json_text(gather_report(ask, terminal)));
}

}  // namespace etcdpp::console
