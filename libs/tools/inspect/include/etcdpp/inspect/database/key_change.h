#pragma once

#include <cstdint>
#include <optional>

#include <etcdpp/inspect/database/printer.h>
#include <etcdpp/kubernetes/changes.h>
#include <etcdpp/mvcc/key_value.h>
#include <etcdpp/mvcc/revision.h>

namespace etcdpp::inspect::database {

/// One change of a key. `mvccdump history` finds it in a file, and `etcdppctl history` at a running member; both show it with
/// print_change().
struct KeyChange {
  mvcc::Revision at;
  bool deleted = false;
  /// The key with its new state. After a deletion, only `kv.key` is valid.
  mvcc::KeyValue kv;
  /// The generation of the key that this change belongs to, if it is known. The oldest generation in the database is 1.
  std::optional<std::uint64_t> generation{};
  /// Whether to show the key, because the output covers several keys.
  bool with_key = false;
  /// The change comes from a running member, which reports only the main revision. The output then also shows the size of the value.
  bool from_member = false;
};

/// "created", "modified" or "deleted". If a compaction has removed the creation of a key, the first remaining change is a modification.
const char* event_of(const KeyChange& change);

/// Prints a change as a row of a table, as a JSON object, or as a YAML document. For the first value of a key, the YAML document has all
/// fields. For a later value, it has only the fields that differ from the value before, which `values` remembers. `values` also says
/// whether a table or a YAML document stars Secrets.
void print_change(Printer& printer, const KeyChange& change, kubernetes::ValueHistory& values);

}  // namespace etcdpp::inspect::database
