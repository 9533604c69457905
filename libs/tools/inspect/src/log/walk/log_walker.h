#pragma once

#include <functional>
#include <optional>
#include <string>

#include <etcdpp/inspect/log/dump.h>

#include "log/entries/entry_view.h"
#include "frame_walker.h"
#include "log_check.h"
#include "log_files.h"

namespace etcdpp::inspect::log {

/// Walks through all frames of a log, segment by segment, and decides how the log ends. Every command of waldump is
/// based on it. One owner.
///
///     LogWalker walker(env, log, hooks);
///     while (ETCDPP_ASSIGN(…, walker.next())) look(walker.frame(), walker.entry());
///     walker.ending(); walker.text();
class LogWalker {
 public:
  LogWalker(base::Env& env, const LogFiles& log, const DumpHooks& hooks);

  /// Called when a segment begins. If the segment cannot be read, the size is 0.
  std::function<void(const std::string& path, std::uint64_t size)> on_segment;

  base::Result<bool> next();
  const FoundFrame& frame() const { return frame_; }
  /// The frame's entry, if it has one that can be read. Do not rely on the entry of a damaged frame.
  const std::optional<EntryView>& entry() const { return entry_; }
  /// The index of the frame's segment in LogFiles::files.
  std::size_t file() const { return current_; }
  const std::string& path() const { return log_.files[current_]; }
  /// The position of the next frame in that segment.
  FrameWalker::Bookmark bookmark() const { return walker_.bookmark(); }

  // The following functions are valid after next() has returned false.
  Ending ending() const { return ending_; }
  /// The reason for the ending, with file and byte.
  const std::string& text() const { return text_; }
  bool zeros_follow() const { return walker_.end().zero_word; }
  const LogCheck& check() const { return check_; }
  std::uint64_t frames() const { return frames_; }
  std::uint64_t bytes() const { return bytes_; }
  /// The segment and the position that decided the ending. For an intact log, this is its end.
  const std::string& verdict_path() const { return verdict_path_; }
  std::uint64_t verdict_offset() const { return verdict_offset_; }

  /// For --follow. The end of the log is only the end for now. look_again() returns false if nothing was added since.
  void set_following() { following_ = true; }
  base::Result<> look_again();
  /// Adds a segment that was created after the files were listed.
  void add_segment(const std::string& path) { log_.files.push_back(path); }

 private:
  base::Result<bool> open_segment();
  void end_segment();
  void judge_frame();
  void finish();
  void decide(Ending ending, std::uint64_t offset, std::string text);

  base::Env& env_;
  LogFiles log_;
  const DumpHooks& hooks_;
  LogCheck check_;
  FrameWalker walker_;
  std::optional<SegmentSource> source_;
  std::size_t current_ = 0;
  FoundFrame frame_;
  std::optional<EntryView> entry_;
  bool following_ = false;
  bool finished_ = false;
  bool stopped_ = false;  ///< after the first fault, records are no longer checked
  Ending ending_ = Ending::kIntact;
  std::string text_;
  std::string verdict_path_;
  std::uint64_t verdict_offset_ = 0;
  std::string unreadable_;
  std::uint64_t frames_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t bytes_before_ = 0;
  std::uint64_t reported_ = 0;
};

}  // namespace etcdpp::inspect::log
