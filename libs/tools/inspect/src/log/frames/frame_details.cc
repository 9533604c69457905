#include "frame_details.h"

#include <algorithm>
#include <optional>

#include "frame_printer.h"
#include "log/entries/entry_view.h"

namespace etcdpp::inspect::log {

namespace {

std::optional<EntryView> entry_in(const FoundFrame& frame) {
  const bool is_entry = frame.has_record() && frame.record.type == static_cast<std::int64_t>(wal::RecordType::kEntry);
  return is_entry ? view_entry(frame.record.data) : std::nullopt;
}

std::string printed_frame(const FoundFrame& frame, const std::string& path, const DumpOptions& options) {
  std::string text;
  const Sink sink = [&](base::BytesView bytes) {
    text += bytes;
    return true;
  };
  Output output(sink);
  FramePrinter printer(options, output);
  printer.segment(path, 0);
  printer.frame(frame, entry_in(frame));
  output.flush();
  return text;
}

/// The data of a record, with stars in the place of each value that may be a Secret of Kubernetes.
base::Bytes without_secret_values(const FoundFrame& frame) {
  base::Bytes data(frame.record.data);
  const auto entry = entry_in(frame);
  if (!entry) return data;
  static_cast<void>(for_each_operation(*entry, [&](const Operation& operation) {
    if (operation.value.empty() || !kubernetes::may_hold_secret(operation.key, operation.value)) return;
    std::fill_n(data.begin() + (operation.value.data() - frame.record.data.data()), operation.value.size(), '*');
  }));
  return data;
}

}  // namespace

LogMap::Line line_of(const FoundFrame& frame) {
  LogMap::Line line;
  line.offset = frame.offset;
  line.length = frame.length.length;
  line.broken = frame.broken();
  line.verdict = to_string(frame.verdict);
  if (frame.has_record())
    line.kind = wal::seal_in(frame.record, frame.offset) ? "seal" : wal::record_type_name(frame.record.type);
  const auto entry = entry_in(frame);
  if (!entry) return line;
  line.kind = entry->kind;
  line.index = entry->index;
  line.term = entry->term;
  // Damage can make a value or a password look like a key.
  if (frame.broken() && !frame.record_intact) return line;
  static_cast<void>(for_each_operation(*entry, [&](const Operation& operation) {
    if (line.key.empty()) line.key = operation.key;
  }));
  return line;
}

void write_details(FoundFrame frame, const std::string& path, LogMap::Contents contents, LogMap::Page& page) {
  if (contents == LogMap::Contents::kFramesOnly) {
    page.json = printed_frame(frame, path, {.style = {.json = true}, .frames_only = true});
    return;
  }
  // In a damaged entry, a Secret may no longer be where it can be starred.
  const bool show_damaged = !frame.record.data.contains("/secrets/") && !frame.record.data.contains("Secret");
  page.yaml = printed_frame(frame, path, {.style = {.yaml = true}, .show_damaged = show_damaged});
  const base::Bytes data = without_secret_values(frame);
  frame.record.data = data;
  page.json = printed_frame(frame, path, {.style = {.json = true}, .hex = true, .show_damaged = show_damaged});
}

}  // namespace etcdpp::inspect::log
