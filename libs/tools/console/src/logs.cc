#include "logs.h"

#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include <etcdpp/base/shell_command.h>

#include "readable.h"

namespace etcdpp::console {

namespace {

using inspect::log::Ending;

inspect::log::DumpHooks hooks_for(base::ProgressBar& progress) {
  return {.progress = [&progress](std::uint64_t done, std::uint64_t total) { progress.set(done, total); },
          // The member may be running.
          .settle =
              [](const std::string&) {
                std::this_thread::sleep_for(std::chrono::milliseconds(20));
                return true;
              },
          .wait = {}};
}

Json place_json(const std::optional<LogMap::Place>& place) {
  return place ? Json{{"segment", place->segment}, {"offset", place->offset}} : Json();
}

Json marks_json(const std::vector<LogMap::Mark>& marks) {
  Json list = Json::array();
  for (const LogMap::Mark& mark : marks) {
    list.push_back(place_json(mark.place));
    list.back()["index"] = mark.index;
    list.back()["what"] = mark.what;
  }
  return list;
}

}  // namespace

base::Result<LogMap> map_log(base::Env& env, const std::string& path, base::ProgressBar& progress) {
  progress.begin("reading the log", 0);
  return LogMap::read(env, path, hooks_for(progress));
}

Json outline_json(const LogMap& map) {
  const LogMap::Outline& log = map.outline();
  Json segments = Json::array(), runs = Json::array(), commands = Json::array();
  for (const LogMap::Segment& segment : log.segments) {
    const std::string name = readable_line(base::BytesView(segment.path).substr(segment.path.rfind('/') + 1));
    segments.push_back({{"name", name}, {"size", segment.size}, {"used", segment.used}});
  }
  for (const LogMap::Run& run : log.runs) {
    runs.push_back({{"segment", run.begin.segment},
                    {"offset", run.begin.offset},
                    {"end", run.end},
                    {"term", run.term},
                    {"first", run.first},
                    {"last", run.last}});
  }
  if (log.ending != Ending::kIntact)
    commands.push_back(base::ShellCommand("waldump").word("--verify").path(log.name).text());
  if (log.ending == Ending::kDamaged || log.ending == Ending::kHiddenData)
    commands.push_back(base::ShellCommand("waldump").flag("--salvage", "salvaged").path(log.name).text());
  Json json{{"verdict", to_string(log.ending)},
            {"text", readable_text(log.text)},
            {"commands", std::move(commands)},
            {"decided", place_json(log.decided)},
            {"frames", log.frames},
            {"broken", log.broken_frames},
            {"first", log.first_index},
            {"last", log.last_index},
            {"commit", log.commit},
            {"segments", std::move(segments)},
            {"runs", std::move(runs)},
            {"snapshots", marks_json(log.snapshots)},
            {"damage", marks_json(log.damage)}};
  if (log.owner) {
    json["member"] = base::hex(log.owner->node_id);
    json["cluster"] = base::hex(log.owner->cluster_id);
  }
  return json;
}

Answer list_frames(const LogMap& map, const Question& question) {
  ETCDPP_ASSIGN(const std::int64_t segment, number(question, "segment"));
  ETCDPP_ASSIGN(const std::int64_t offset, number(question, "offset"));
  ETCDPP_ASSIGN(const std::int64_t index, number(question, "index"));
  LogMap::Place place{static_cast<std::size_t>(segment), static_cast<std::uint64_t>(offset)};
  if (index > 0) {
    ETCDPP_ASSIGN(place, map.find(static_cast<std::uint64_t>(index)));
  }
  const bool bare = !parameter(question, "bare").empty();
  ETCDPP_ASSIGN(const LogMap::Page page,
                map.page_at(place, bare ? LogMap::Contents::kFramesOnly : LogMap::Contents::kShown));
  std::vector<Json> frame = json_lines(page.json);
  if (frame.empty()) return refusal("The log has no frame here.");
  Json lines = Json::array();
  for (const LogMap::Line& line : page.lines) {
    lines.push_back({{"offset", line.offset},
                     {"length", line.length},
                     {"broken", line.broken},
                     {"verdict", line.verdict},
                     {"kind", line.kind},
                     {"index", line.index},
                     {"term", line.term},
                     {"key", name_of(line.key)}});
  }
  return Json{{"segment", page.segment},           {"lines", std::move(lines)}, {"chosen", page.chosen},
              {"frame", std::move(frame.front())}, {"yaml", page.yaml},         {"before", place_json(page.before)},
              {"after", place_json(page.after)}};
}

Answer compare_logs(base::Env& env, const std::vector<std::string>& paths, base::ProgressBar& progress) {
  Json pairs = Json::array();
  for (std::size_t a = 0; a < paths.size(); ++a) {
    for (std::size_t b = a + 1; b < paths.size(); ++b) {
      if (paths[a].empty() || paths[b].empty()) continue;
      progress.begin("comparing " + readable_line(paths[a]) + " with " + readable_line(paths[b]), 0);
      std::string printed;
      const auto ending =
          inspect::log::diff(env, paths[a], paths[b], {.json = true}, hooks_for(progress), [&](base::BytesView bytes) {
            printed += bytes;
            return true;
          });
      Json pair{{"a", a}, {"b", b}, {"texts", Json::array()}};
      if (!ending) pair["texts"].push_back(message_of(ending.error()));
      for (Json& line : json_lines(printed)) {
        // The entries that differ have values, which a report must not have.
        if (line["diff"] == "log" || line["diff"] == "entry") continue;
        pair["texts"].push_back(line["text"]);
        if (line["diff"] == "parts") pair["parts"] = line["first-index"];
      }
      pairs.push_back(std::move(pair));
    }
  }
  return Json{{"pairs", std::move(pairs)}};
}

}  // namespace etcdpp::console
