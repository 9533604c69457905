#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/inspect/log/changes.h>
#include <etcdpp/kubernetes/changes.h>

#include "log/entries/entry_view.h"
#include "log/text/output.h"

namespace etcdpp::inspect::log {

/// What a request did to the key of a history, or may have done.
struct KeyWrite {
  bool deletion = false;
  /// It is empty for a deletion, and for a put that keeps a value which is not known.
  std::optional<base::Bytes> value = {};
  std::uint64_t lease = 0;
  // These are 0 if they are not known.
  std::int64_t revision = 0;
  std::int64_t sub = 0;
  std::int64_t version = 0;
  /// The reason why the request changed nothing.
  std::string refused = {};
  /// The reason why it is not known whether this write happened.
  std::string uncertain = {};
  std::optional<TimeBounds> time = {};

  static KeyWrite of(const Change& change);
};

/// What the last lines of a history say.
struct HistoryEnd {
  std::optional<std::int64_t> store_revision;
  /// Why the log alone does not tell the revisions. It is empty if it does.
  std::string not_replayed;
  /// The database that was asked, or why none was.
  std::string database;
  std::string no_database;
  /// Further sentences about what the history lacks.
  std::vector<std::string> notes;
};

/// Writes the rows of a history as text, JSON or YAML. One owner.
class HistoryPrinter {
 public:
  HistoryPrinter(base::BytesView key, const Style& style, Output& out)
      : key_(key), style_(style), out_(out), values_(key_, style.secrets) {}

  void row(const EntryView& entry, bool committed, const KeyWrite& write);
  void end(const HistoryEnd& end);

 private:
  void text_row(const EntryView& entry, bool committed, const KeyWrite& write);
  void json_row(const EntryView& entry, bool committed, const KeyWrite& write);
  kubernetes::Node document(const EntryView& entry, bool committed, const KeyWrite& write);

  const base::Bytes key_;
  const Style& style_;
  Output& out_;
  kubernetes::ValueHistory values_;
  std::uint64_t rows_ = 0;
  std::uint64_t uncertain_ = 0;
  bool revisions_lack_ = false;
};

}  // namespace etcdpp::inspect::log
