#include "frame_printer.h"

#include <algorithm>

#include <etcdpp/base/rfc3339.h>
#include <etcdpp/wal/seal.h>

#include "log/text/payload_text.h"
#include "log/text/text_out.h"
#include "write_documents.h"

namespace etcdpp::inspect::log {

namespace {

constexpr std::size_t kTextLimit = 64;

// The payload in hexadecimal, with asterisks in the place of secrets.
std::string masked_hex(const wal::Record& record, const std::optional<EntryView>& entry) {
  std::string out = base::hex(record.data);
  if (!entry) return out;
  for (const base::BytesView secret : secret_places(*entry)) {
    const auto at = static_cast<std::ptrdiff_t>(2 * (secret.data() - record.data.data()));
    std::fill_n(out.begin() + at, 2 * secret.size(), '*');
  }
  return out;
}

// Secrets can be found only in a payload that can be read to its end.
bool decodes(const wal::Record& record, const std::optional<EntryView>& entry) {
  std::string unused;
  TreeWriter tree(unused, true);
  return describe_payload(record, entry, true, tree, unused);
}

// The data of a seal is never shown as it is, because whoever knows its secret can imitate seals in values.
bool has_hex(const wal::Record& record) { return !record.data.empty() && record.type != static_cast<std::int64_t>(wal::RecordType::kCrc); }

void describe_seal(const FoundFrame& frame, TreeWriter& tree) {
  const std::optional<wal::Seal> seal = wal::seal_in(frame.record, frame.offset);
  if (!seal) return;
  tree.open_object("seal");
  tree.number("segment", std::uint64_t{seal->sequence});
  tree.number("synced-to", frame.offset);
  tree.close_object();
}

// What is known about an entry beyond its own fields.
void describe_context(const EntryView& entry, const EntryTimes* times, TreeWriter& tree) {
  if (entry.lease_end() != LeaseEnd::kNone && (entry.has_outer_id || !entry.user.empty())) tree.bytes("cause", cause_text(entry.lease_end()));
  if (times == nullptr) return;
  if (const auto bounds = times->at(entry.index)) tree.word("time", base::rfc3339(bounds->time));
}

Tone tone_of(FrameVerdict verdict) {
  if (verdict == FrameVerdict::kOk) return Tone::kGood;
  return verdict == FrameVerdict::kUnchecked ? Tone::kWarning : Tone::kBad;
}

std::string_view type_name(std::int64_t type, std::string& scratch) {
  switch (static_cast<wal::RecordType>(type)) {
    case wal::RecordType::kMetadata: return "metadata";
    case wal::RecordType::kEntry: return "entry";
    case wal::RecordType::kState: return "state";
    case wal::RecordType::kCrc: return "crc";
    case wal::RecordType::kSnapshot: return "snapshot";
  }
  return scratch = wal::record_type_name(type);
}

}  // namespace

void FramePrinter::segment(const std::string& path, std::uint64_t size) {
  path_.clear();
  append_printable(path_, path, options_.style.json);
  if (!options_.style.is_text()) return;
  std::string header = "segment " + path_ + "  " + std::to_string(size) + " bytes\n";
  header += "    offset  length word         length  pad  type      stored    computed  verdict\n";
  header_ = std::make_shared<const std::string>(std::move(header));
  if (!keeping_ && options_.filter.empty() && !options_.since_snapshot) {
    out_.text() += *header_;
    written_header_ = header_;
  }
}

void FramePrinter::frame(const FoundFrame& frame, const std::optional<EntryView>& entry) {
  if (keeping_ && options_.only_new) return;
  std::string documents;
  if (options_.style.yaml) {
    if (entry && may_show(frame, entry)) documents = write_documents(*entry, options_);
    if (documents.empty()) return;
  }
  if (keeping_) {
    Kept kept{header_, {}};
    if (kept_.size() == options_.last) {
      kept.line = std::move(kept_.front().line);
      kept.line.clear();
      kept_.pop_front();
    }
    any_frame(frame, entry, documents, kept.line);
    kept_.push_back(std::move(kept));
    return;
  }
  ++printed_;
  if (options_.style.is_text() && written_header_ != header_) out_.text() += *header_;
  written_header_ = header_;
  any_frame(frame, entry, documents, out_.text());
  out_.whole();
}

void FramePrinter::release() {
  keeping_ = false;
  printed_ += kept_.size();
  for (const Kept& each : kept_) {
    if (options_.style.is_text() && each.header != written_header_) out_.text() += *each.header;
    written_header_ = each.header;
    out_.text() += each.line;
    if (!out_.whole()) break;
  }
  kept_.clear();
}

void FramePrinter::any_frame(const FoundFrame& frame, const std::optional<EntryView>& entry, const std::string& documents, std::string& out) const {
  if (options_.style.yaml) out += documents;
  else if (options_.style.json) json_frame(frame, entry, out);
  else text_frame(frame, entry, out);
}

void FramePrinter::text_frame(const FoundFrame& frame, const std::optional<EntryView>& entry, std::string& out) const {
  const bool color = options_.style.color;
  append_padded(out, frame.offset, 10);
  out += "  ";
  if (frame.verdict == FrameVerdict::kShortWord) {
    out.append(63, ' ');
    append_toned(out, to_string(frame.verdict), Tone::kBad, color);
    out += frame.torn ? " (torn)\n" : "\n";
    return;
  }
  append_hex(out, frame.word, 16);
  append_padded(out, frame.length.length, 10);
  append_padded(out, std::uint64_t{frame.length.padding}, 5);
  out += "  ";
  std::string scratch;
  if (frame.has_record()) {
    const std::string_view name = type_name(frame.record.type, scratch);
    if (color) append_toned(out, name, Tone::kName, true);
    else out += name;
    if (name.size() < 8) out.append(8 - name.size(), ' ');
    out += "  ";
    append_hex(out, frame.record.crc, 8);
    out += "  ";
    append_hex(out, frame.computed_crc, 8);
  } else {
    append_padded(out, "?", 28);
  }
  out += "  ";
  append_toned(out, to_string(frame.verdict), tone_of(frame.verdict), color);
  if (frame.torn) out += " (torn)";
  if (frame.phantom) out += " (not a frame: the padding in the previous length word is damaged)";
  else if (frame.record_intact) out += frame.verdict == FrameVerdict::kCrcMismatch ? " (a previous checksum is damaged)" : " (only its length word is damaged)";
  if (frame.behind_end) out += " (after the end)";
  if (!frame.has_record() || (options_.frames_only && !options_.hex)) {
    out += '\n';
    return;
  }

  // "ok" is short, so it is padded to align the payloads.
  if (frame.verdict == FrameVerdict::kOk) out += "     ";
  bool decoded = true;
  if (!options_.frames_only) {
    const std::size_t before = out.size();
    out += "  ";
    TreeWriter tree(out, false, options_.style.full ? std::string::npos : kTextLimit);
    tree.open_object("");
    decoded = describe_payload(frame.record, entry, may_show(frame, entry), tree, out);
    describe_seal(frame, tree);
    if (entry && !frame.broken()) describe_context(*entry, options_.times, tree);
    tree.close_object();
    if (out.size() == before + 2) out.resize(before);
    if (!decoded) append_toned(out, "  payload undecodable", Tone::kBad, color);
  }
  // Removes spaces at the end of the line.
  while (out.back() == ' ') out.pop_back();
  out += '\n';
  if (!options_.hex) return;
  if (options_.frames_only) decoded = decodes(frame.record, entry);
  hex_rows(frame, entry, decoded, out);
}

void FramePrinter::json_frame(const FoundFrame& frame, const std::optional<EntryView>& entry, std::string& out) const {
  TreeWriter tree(out, true);
  tree.open_object("");
  tree.word("segment", path_);
  tree.number("offset", frame.offset);
  if (frame.verdict != FrameVerdict::kShortWord) {
    out += ",\"word\":\"";
    append_hex(out, frame.word, 16);
    out += '"';
    tree.number("length", frame.length.length);
    tree.number("padding", std::uint64_t{frame.length.padding});
  }
  tree.word("verdict", to_string(frame.verdict));
  if (frame.torn) tree.boolean("torn", true);
  if (frame.phantom) tree.boolean("phantom", true);
  if (frame.record_intact) tree.boolean("record-intact", true);
  if (frame.behind_end) tree.boolean("behind-end", true);
  if (frame.has_record()) {
    std::string scratch;
    tree.word("type", type_name(frame.record.type, scratch));
    out += ",\"crc\":\"";
    append_hex(out, frame.record.crc, 8);
    out += "\",\"computed-crc\":\"";
    append_hex(out, frame.computed_crc, 8);
    out += '"';
    bool decoded = true;
    if (!options_.frames_only) {
      const std::size_t before = out.size();
      tree.open_object("payload");
      const std::size_t opened = out.size();
      decoded = describe_payload(frame.record, entry, may_show(frame, entry), tree, out);
      describe_seal(frame, tree);
      if (entry && !frame.broken()) describe_context(*entry, options_.times, tree);
      const bool empty = out.size() == opened;
      tree.close_object();
      if (empty) out.resize(before);
      if (!decoded) out += ",\"payload-undecodable\":true";
    }
    if (options_.hex && has_hex(frame.record)) {
      if (options_.frames_only) decoded = decodes(frame.record, entry);
      if (may_show(frame, entry) && decoded) tree.word("hex", masked_hex(frame.record, entry));
      else tree.boolean("hex-withheld", true);
    }
  }
  out += "}\n";
}

// Damaged and undecodable entries may contain passwords that cannot be recognised.
bool FramePrinter::may_show(const FoundFrame& frame, const std::optional<EntryView>& entry) const {
  if (frame.record.type != static_cast<std::int64_t>(wal::RecordType::kEntry)) return !frame.broken() || frame.record_intact || options_.show_damaged;
  if (!entry) return false;
  if (!frame.broken() || frame.record_intact) return entry->kind != "undecodable";
  return options_.show_damaged && cannot_hold_secrets(*entry);
}

void FramePrinter::hex_rows(const FoundFrame& frame, const std::optional<EntryView>& entry, bool decoded, std::string& out) const {
  if (!has_hex(frame.record)) return;
  if (!may_show(frame, entry) || !decoded) {
    out += "            these bytes are not shown, because they may contain a password\n";
    return;
  }
  const std::string digits = masked_hex(frame.record, entry);
  for (std::size_t row = 0; row < digits.size(); row += 64) {
    out.append(12, ' ');
    append_hex(out, row / 2, 6);
    out += ' ';
    for (std::size_t at = row; at < std::min(row + 64, digits.size()); at += 8) out += " " + digits.substr(at, 8);
    out += '\n';
  }
}

}  // namespace etcdpp::inspect::log
