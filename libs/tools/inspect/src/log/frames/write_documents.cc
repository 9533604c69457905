#include "write_documents.h"

#include <etcdpp/base/rfc3339.h>
#include <etcdpp/kubernetes/yaml.h>

#include "log/history/v2_keys.h"

namespace etcdpp::inspect::log {

std::string write_documents(const EntryView& entry, const DumpOptions& options) {
  std::string out;
  const Filter& filter = options.filter;
  const auto describe = [&](const Operation& operation) {
    const bool is_put = operation.what == Operation::What::kPut;
    kubernetes::Node document;
    document.add("index", entry.index);
    document.add("term", entry.term);
    document.add("request", entry.kind);
    if (const auto bounds = options.times ? options.times->at(entry.index) : std::nullopt) document.add("time", base::rfc3339(bounds->time));
    if (!entry.user.empty()) document.add("user", entry.user);
    document.add("event", is_put ? "put" : "delete");
    if (operation.conditional) document.add("conditional", true);
    document.add("key", operation.key);
    if (!operation.range_end.empty()) document.add("rangeEnd", operation.range_end);
    if (is_put) document.add("object", kubernetes::describe(operation.key, operation.value, options.style.secrets));
    out += "---\n" + kubernetes::to_yaml(document);
  };
  if (const auto v2 = read_v2_request(entry); v2 && (v2->method == "PUT" || v2->method == "POST" || v2->method == "DELETE")) {
    const bool conditional = v2->prev_exist.has_value() || !v2->prev_value.empty() || v2->prev_index != 0;
    const base::BytesView key = v2->path.substr(v2->path.starts_with("/1/") ? 2 : 0);
    describe({v2->method == "DELETE" ? Operation::What::kDelete : Operation::What::kPut, key, {}, v2->value, 0, 0, conditional});
  }
  // If the request can be read only in part, that part is shown.
  static_cast<void>(for_each_operation(entry, [&](const Operation& operation) {
    if (operation.what != Operation::What::kPut && operation.what != Operation::What::kDelete) return;
    if ((filter.key && !operation.touches(*filter.key)) || (filter.prefix && !operation.touches_prefix(*filter.prefix))) return;
    describe(operation);
  }));
  return out;
}

}  // namespace etcdpp::inspect::log
