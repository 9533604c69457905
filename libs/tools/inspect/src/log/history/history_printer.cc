#include "history_printer.h"

#include <algorithm>

#include <etcdpp/base/rfc3339.h>
#include <etcdpp/kubernetes/yaml.h>
#include <fmt/format.h>

#include "log/text/text_out.h"

namespace etcdpp::inspect::log {

namespace {
constexpr std::size_t kValueLimit = 64;
}  // namespace

KeyWrite KeyWrite::of(const Change& change) {
  KeyWrite write{.deletion = change.deletion,
                 .lease = static_cast<std::uint64_t>(change.lease.value_or(0)),
                 .revision = change.sub_revision ? change.revision() : 0,
                 .sub = change.sub_revision.value_or(0),
                 .version = change.version,
                 .uncertain = std::string(change.uncertain),
                 .time = change.time};
  if (change.value) write.value.emplace(*change.value);
  return write;
}

void HistoryPrinter::row(const EntryView& entry, bool committed, const KeyWrite& write) {
  ++rows_;
  if (!write.uncertain.empty()) ++uncertain_;
  if (write.revision == 0 && write.refused.empty() && entry.kind != "v2_request") revisions_lack_ = true;
  if (style_.yaml) {
    out_.text() += "---\n" + kubernetes::to_yaml(document(entry, committed, write));
  } else if (style_.json) {
    json_row(entry, committed, write);
  } else {
    text_row(entry, committed, write);
  }
  out_.whole();
}

void HistoryPrinter::json_row(const EntryView& entry, bool committed, const KeyWrite& write) {
  TreeWriter tree(out_.text(), true);
  tree.open_object("");
  tree.word("history", write.deletion ? "delete" : "put");
  tree.bytes("key", key_);
  tree.number("index", entry.index);
  tree.number("term", entry.term);
  if (write.revision != 0) {
    tree.number("revision", write.revision);
    tree.number("sub-revision", write.sub);
  }
  if (write.version != 0) tree.number("version", write.version);
  tree.word("kind", entry.kind);
  if (write.time) tree.word("time", base::rfc3339(write.time->time));
  if (write.time && write.time->not_before) tree.word("not-before", base::rfc3339(*write.time->not_before));
  if (!entry.acting_user().empty()) tree.bytes("user", entry.user);
  if (entry.lease_end() != LeaseEnd::kNone) tree.word("cause", cause_text(entry.lease_end()));
  tree.boolean("committed", committed);
  if (!write.refused.empty()) tree.word("refused", write.refused);
  if (!write.uncertain.empty()) tree.word("uncertain", write.uncertain);
  if (!write.deletion) {
    if (write.value) tree.bytes("value", *write.value);
    if (!write.value) tree.boolean("value-kept", true);
    if (write.lease != 0) tree.id("lease", write.lease);
  }
  tree.close_object();
  out_.text() += '\n';
}

void HistoryPrinter::text_row(const EntryView& entry, bool committed, const KeyWrite& write) {
  std::string& text = out_.text();
  if (rows_ == 1 && write.time) append_padded(text, "time", base::rfc3339(0).size());
  if (rows_ == 1) text += "       index    term    revision  request       write\n";
  if (write.time) text += base::rfc3339(write.time->time);
  std::string revision = write.revision == 0 ? "-" : std::to_string(write.revision);
  if (write.revision != 0 && write.sub != 0) revision += fmt::format(".{}", write.sub);
  text += fmt::format("{:>12}{:>8}{:>12}  {:<12}  ", entry.index, entry.term, revision, entry.kind);
  append_toned(text, write.deletion ? "delete" : "put", write.deletion ? Tone::kWarning : Tone::kGood, style_.color);
  if (!write.deletion) {
    text += " ";
    TreeWriter tree(text, false, style_.full ? std::string::npos : kValueLimit);
    if (write.value) tree.bytes("value", *write.value);
    if (!write.value) tree.word("value", "kept");
    if (write.version != 0) tree.number("version", write.version);
    if (write.lease != 0) tree.id("lease", write.lease);
  }
  if (entry.lease_end() != LeaseEnd::kNone) text += std::string(": ") + cause_text(entry.lease_end());
  if (!entry.acting_user().empty()) text += " by \"" + base::printable(entry.user) + "\"";
  if (!write.refused.empty()) text += " -- refused: " + write.refused;
  if (!write.uncertain.empty()) append_toned(text, " -- uncertain: " + write.uncertain, Tone::kWarning, style_.color);
  if (!committed) text += " -- not committed in this log";
  text += '\n';
}

// A write with the fields of the object that it changed.
kubernetes::Node HistoryPrinter::document(const EntryView& entry, bool committed, const KeyWrite& write) {
  kubernetes::Node out;
  out.add("index", entry.index);
  out.add("term", entry.term);
  if (write.revision != 0) out.add("revision", write.revision);
  out.add("request", entry.kind);
  if (write.time) out.add("time", base::rfc3339(write.time->time));
  if (write.time && write.time->not_before) out.add("notBefore", base::rfc3339(*write.time->not_before));
  if (!entry.acting_user().empty()) out.add("user", entry.user);
  if (entry.lease_end() != LeaseEnd::kNone) out.add("cause", cause_text(entry.lease_end()));
  out.add("event", write.deletion ? "delete" : "put");
  if (!committed) out.add("committed", false);
  if (!write.refused.empty()) {
    out.add("refused", write.refused);
    return out;
  }
  if (!write.uncertain.empty()) out.add("uncertain", write.uncertain);
  if (write.value) values_.put(*write.value, out);
  if (!write.value && !write.deletion) out.add("valueKept", true);
  // No later change is described as a difference from a value that the key may never have had.
  if (write.deletion || !write.uncertain.empty()) values_.erase();
  return out;
}

void HistoryPrinter::end(const HistoryEnd& end) {
  std::string& text = out_.text();
  const bool replayed = end.not_replayed.empty();
  const bool unknown = !replayed && (revisions_lack_ || !end.store_revision);
  if (style_.json) {
    TreeWriter tree(text, true);
    tree.open_object("");
    tree.word("history", "end");
    tree.bytes("key", key_);
    tree.number("writes", rows_);
    if (uncertain_ > 0) tree.number("uncertain-writes", uncertain_);
    if (end.store_revision) tree.number("store-revision", *end.store_revision);
    if (unknown) tree.word("revisions-unknown", end.not_replayed);
    if (!replayed) tree.word("incomplete", end.not_replayed);
    if (!end.database.empty()) tree.bytes("database", end.database);
    if (!end.no_database.empty()) tree.bytes("no-database", end.no_database);
    if (!end.notes.empty()) {
      tree.open_list("notes");
      for (const std::string& note : end.notes) tree.bytes("", note);
      tree.close_list();
    }
    tree.close_object();
    text += '\n';
    return;
  }
  const std::size_t begin = text.size();
  text += fmt::format("{} writes to \"{}\"", rows_, base::printable(key_));
  if (uncertain_ > 0) text += fmt::format(", {} of them uncertain", uncertain_);
  if (end.store_revision) text += fmt::format("; the store is at revision {}", *end.store_revision);
  if (unknown) text += "; some revisions are unknown";
  text += '\n';
  if (!replayed) text += "the key may have had other writes, because " + end.not_replayed + "\n";
  if (!end.database.empty()) text += "the outcome of requests was taken from " + base::printable(end.database) + "\n";
  if (!end.no_database.empty()) {
    text += "no database tells the outcome of requests: " + base::printable(end.no_database) + "\n";
    text += "rows without a mark assume that no alarm and no authentication were on, unless the log shows them\n";
  }
  for (const std::string& note : end.notes) text += base::printable(note) + "\n";
  if (style_.yaml) comment_out(text, begin);
}

}  // namespace etcdpp::inspect::log
