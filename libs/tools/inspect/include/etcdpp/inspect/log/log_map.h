#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/inspect/log/dump.h>
#include <etcdpp/wal/record_data.h>

namespace etcdpp::inspect::log {

/// Where the terms, the snapshot markers and the damage of a log are. `etcdppctl ui` draws it.
///
/// read() goes through the log once, as `waldump --verify` does, and remembers where each page of kPageFrames frames
/// begins. Afterwards, a frame anywhere costs the reading of its page. Memory: about 3 bytes for each frame. Threads:
/// a map never changes, so any thread may use it. Errors: those of read_records().
class LogMap {
 public:
  struct Place {
    std::size_t segment = 0;
    std::uint64_t offset = 0;
  };
  struct Segment {
    std::string path;
    std::uint64_t size = 0;
    /// The end of its last frame.
    std::uint64_t used = 0;
  };
  /// Entries of one term and one segment, with consecutive indices. A later run overwrites those of an earlier one.
  struct Run {
    Place begin;
    std::uint64_t end = 0;
    std::uint64_t term = 0;
    std::uint64_t first = 0;
    std::uint64_t last = 0;
  };
  /// A snapshot marker or a broken frame. For a broken frame, `index` follows that of the last entry before it.
  struct Mark {
    Place place;
    std::uint64_t index = 0;
    /// For a broken frame: its verdict.
    std::string what{};
  };

  /// What the log says as a whole. Each list ends after kMostMarks items.
  struct Outline {
    std::string name;
    Ending ending = Ending::kIntact;
    /// The reason for the ending, and the place that has decided it.
    std::string text;
    Place decided;
    std::optional<wal::Metadata> owner;
    std::uint64_t frames = 0;
    std::uint64_t broken_frames = 0;
    std::uint64_t first_index = 0;
    std::uint64_t last_index = 0;
    std::uint64_t commit = 0;
    std::vector<Segment> segments;
    std::vector<Run> runs;
    std::vector<Mark> snapshots;
    std::vector<Mark> damage;
  };

  /// A frame in a few words. What it does not have is 0 or empty.
  struct Line {
    std::uint64_t offset = 0;
    std::uint64_t length = 0;
    bool broken = false;
    std::string verdict;
    /// The kind of the request, or else the type of the record.
    std::string kind;
    std::uint64_t index = 0;
    std::uint64_t term = 0;
    /// The first key that the request names.
    base::Bytes key;
  };
  struct Page {
    std::size_t segment = 0;
    std::vector<Line> lines;
    /// The line of the frame that was asked for.
    std::size_t chosen = 0;
    /// That frame, as `waldump -o json --hex --show-damaged` prints it, and its writes, as `-o yaml` does. In addition,
    /// the Secrets of Kubernetes are starred in JSON too.
    std::string json, yaml;
    /// The last frame before this page, and the first one after it.
    std::optional<Place> before, after;
  };
  /// kFramesOnly leaves out all that is in a record, but for the fields of Line.
  enum class Contents { kShown, kFramesOnly };

  /// `path` is a data directory, a log directory or a segment. `env` must outlive the map.
  static base::Result<LogMap> read(base::Env& env, const std::string& path, const DumpHooks& hooks);
  /// Whether read() would find segments.
  static bool exists(base::Env& env, const std::string& path);

  const Outline& outline() const { return outline_; }
  /// The page with the last frame that begins at or before a place. It has no lines if there is no frame at all.
  base::Result<Page> page_at(Place place, Contents contents) const;
  /// The place of the last entry with this index. If the log has none, it is that of the nearest entry.
  base::Result<Place> find(std::uint64_t index) const;

  static constexpr std::size_t kPageFrames = 50;
  static constexpr std::size_t kMostMarks = 2000;

 private:
  struct Pages;
  class Reader;

  Outline outline_;
  std::shared_ptr<const Pages> pages_;
};

}  // namespace etcdpp::inspect::log
