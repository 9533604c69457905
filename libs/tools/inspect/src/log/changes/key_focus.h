#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>

#include <etcdpp/inspect/log/changes.h>

#include "log/entries/entry_view.h"

namespace etcdpp::inspect::log {

/// The keys whose state can matter for a question: those that it asks for, and those on which the outcome of a request
/// depends. Any other key is only overwritten, so it needs no memory. The class is pure.
class KeyFocus {
 public:
  explicit KeyFocus(const KeySelector& wanted) : wanted_(wanted) {}

  /// Takes the entries from the last to the first.
  void note(const EntryView& entry);
  /// Takes each put of the database, after the entries.
  void note_put(base::BytesView key, std::uint64_t lease);

  bool has(base::BytesView key) const;

 private:
  void add(base::BytesView key, base::BytesView end);

  const KeySelector wanted_;
  std::set<base::Bytes, std::less<>> keys_;
  /// The beginnings and ends of ranges that do not overlap. An empty end stands for no end.
  std::map<base::Bytes, base::Bytes, std::less<>> ranges_;
  /// The leases whose keys are deleted with them, or decide whether a user may use them.
  std::set<std::uint64_t> leases_;
};

}  // namespace etcdpp::inspect::log
