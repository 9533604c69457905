#include <etcdpp/inspect/database/key_change.h>

#include "key_rows.h"
#include "starred_values.h"

namespace etcdpp::inspect::database {

namespace {

void print_document_of(Printer& printer, const KeyChange& change, kubernetes::ValueHistory& values) {
  kubernetes::Node document;
  document.add("revision", change.at.main);
  document.add("event", event_of(change));
  if (change.with_key) document.add("key", base::printable(change.kv.key));
  if (change.deleted) values.erase();
  else values.put(change.kv.value, document);
  printer.print_document(document);
}

}  // namespace

const char* event_of(const KeyChange& change) { return change.deleted ? "deleted" : change.kv.version <= 1 ? "created" : "modified"; }

void print_change(Printer& printer, const KeyChange& change, kubernetes::ValueHistory& values) {
  if (printer.format() == Format::kYaml) return print_document_of(printer, change, values);
  const mvcc::KeyValue& kv = change.kv;
  const bool there = !change.deleted;
  Record record{{"revision", Text{change.from_member ? std::to_string(change.at.main) : revision_text(change.at)}}, {"event", Text{event_of(change)}}};
  if (change.with_key) record.push_back({"key", Data{base::Bytes(kv.key)}});
  if (change.generation) record.push_back({"generation", *change.generation});
  record.push_back(field_if(there, "create_revision", kv.create_revision));
  record.push_back(field_if(there, "version", kv.version));
  record.push_back(field_if(there, "lease", Id{static_cast<std::uint64_t>(kv.lease)}));
  if (change.from_member) record.push_back(field_if(there, "size", std::uint64_t{kv.value.size()}));
  record.push_back(there ? value_field(printer.format(), values.secrets(), kv.key, kv.value) : Field{"value", None{}});
  printer.print(record);
}

}  // namespace etcdpp::inspect::database
