#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include <etcdpp/inspect/log/dump.h>

#include "log/entries/entry_view.h"
#include "log/walk/frame_walker.h"
#include "log/text/output.h"

namespace etcdpp::inspect::log {

/// Writes frames one by one, as text, JSON or YAML. On request, it keeps only the last frames and writes them at the end.
/// One owner.
class FramePrinter {
 public:
  FramePrinter(const DumpOptions& options, Output& out) : options_(options), out_(out), keeping_(options.last > 0 || options.only_new) {}

  void segment(const std::string& path, std::uint64_t size);
  void frame(const FoundFrame& frame, const std::optional<EntryView>& entry);
  /// Writes the frames that were kept. From now on, frames are written at once.
  void release();

  std::uint64_t printed() const { return printed_; }

 private:
  void any_frame(const FoundFrame& frame, const std::optional<EntryView>& entry, const std::string& documents, std::string& out) const;
  void text_frame(const FoundFrame& frame, const std::optional<EntryView>& entry, std::string& out) const;
  void json_frame(const FoundFrame& frame, const std::optional<EntryView>& entry, std::string& out) const;
  void hex_rows(const FoundFrame& frame, const std::optional<EntryView>& entry, bool decoded, std::string& out) const;
  bool may_show(const FoundFrame& frame, const std::optional<EntryView>& entry) const;

  struct Kept {
    std::shared_ptr<const std::string> header;
    std::string line;
  };

  const DumpOptions& options_;
  Output& out_;
  bool keeping_;
  std::string path_;  ///< escaped for text or for JSON
  std::shared_ptr<const std::string> header_;
  std::shared_ptr<const std::string> written_header_;
  std::deque<Kept> kept_;
  std::uint64_t printed_ = 0;
};

}  // namespace etcdpp::inspect::log
