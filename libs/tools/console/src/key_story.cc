#include "key_story.h"

#include <algorithm>
#include <string>
#include <utility>

#include <etcdpp/kubernetes/changes.h>
#include <etcdpp/kubernetes/value.h>
#include <etcdpp/kubernetes/yaml.h>

#include "readable.h"

namespace etcdpp::console {

namespace {

using Change = KeyCatalog::Change;
constexpr auto kStarred = kubernetes::Secrets::kStarred;
/// The timeline has this many changes on each side of the chosen one.
constexpr std::size_t kNeighbours = 200;

/// The put that gave a key its value at a change, or its last value if that is a deletion. It may be compacted.
const Change* put_at(const KeyCatalog::Key& key, const Change* change) {
  if (!change || !change->deleted) return change;
  return change == key.changes.data() || (change - 1)->deleted ? nullptr : change - 1;
}

bool is_plain(base::BytesView key, base::BytesView value) {
  return !kubernetes::may_hold_secret(key, value) &&
         kubernetes::read_value(value).what == kubernetes::Value::What::kOther;
}

Json timeline_of(const KeyCatalog::Key& key, std::size_t chosen) {
  Json changes = Json::array();
  std::uint64_t generation = 1;
  for (std::size_t i = 0; i < key.changes.size() && i <= chosen + kNeighbours; ++i) {
    const Change& change = key.changes[i];
    if (i + kNeighbours >= chosen)
      changes.push_back({{"revision", change.main}, {"deleted", change.deleted != 0}, {"generation", generation}});
    generation += change.deleted;
  }
  return changes;
}

Json value_json(const mvcc::KeyValue& kv) {
  const bool plain = is_plain(kv.key, kv.value);
  Json value{{"revision", kv.mod_revision},
             {"created", kv.create_revision},
             {"version", kv.version},
             {"bytes", kv.value.size()},
             {"yaml", !plain}};
  value["text"] =
      plain ? readable_text(kv.value) : kubernetes::to_yaml(kubernetes::describe(kv.key, kv.value, kStarred));
  if (kv.lease != 0) value["lease"] = base::hex(static_cast<std::uint64_t>(kv.lease));
  return value;
}

Json different_fields(base::BytesView key, base::BytesView before, base::BytesView after) {
  Json fields = Json::array();
  if (before == after) return fields;
  if (is_plain(key, before) && is_plain(key, after)) {
    fields.push_back({{"field", "value"}, {"before", readable_text(before)}, {"after", readable_text(after)}});
    return fields;
  }
  const kubernetes::Node found = kubernetes::differences(key, before, after, kStarred, {"before", "after"});
  for (const kubernetes::Node& difference : *found.list()) {
    Json field = Json::object();
    for (const auto& [name, node] : *difference.map())
      field[name] = node.text() ? readable_text(*node.text()) : kubernetes::to_yaml(node);
    fields.push_back(std::move(field));
  }
  if (fields.empty()) fields.push_back({{"field", "(a part that is starred, encrypted or not decoded)"}});
  return fields;
}

}  // namespace

Answer tell_key(const KeyStore& store, const Question& question) {
  ETCDPP_ASSIGN(const std::int64_t at, number(question, "at"));
  ETCDPP_ASSIGN(const std::int64_t against, number(question, "against"));
  const auto key = key_named(store.catalog(), parameter(question, "key"));
  if (!key) return refusal("There is no such key. It never existed, or it was deleted before the last compaction.");
  const Change* chosen = at == 0 ? &key->changes.back() : key->at(at);
  if (!chosen) chosen = key->changes.data();

  Json story{{"key", readable_line(key->name)},
             {"chosen", chosen->main},
             {"deleted", chosen->deleted != 0},
             {"count", key->changes.size()},
             {"changes", timeline_of(*key, static_cast<std::size_t>(chosen - key->changes.data()))},
             {"newest", store.catalog().revision()},
             {"last", key->changes.back().main},
             {"command", store.undo_command(*key, *chosen)}};
  const Change* put = put_at(*key, chosen);
  if (!put) return story;
  ETCDPP_ASSIGN(const base::Bytes row, store.row(key->name, *put));
  ETCDPP_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(row));
  story["value"] = value_json(kv);

  const Change* other = put_at(*key, key->at(against == 0 && !chosen->deleted ? put->main - 1 : against));
  if (!other || other == put) return story;
  ETCDPP_ASSIGN(const base::Bytes other_row, store.row(key->name, *other));
  ETCDPP_ASSIGN(const mvcc::KeyValue other_kv, mvcc::decode_key_value(other_row));
  const auto [older, newer] = other < put ? std::pair(other_kv, kv) : std::pair(kv, other_kv);
  story["difference"] = {{"against", other->main},
                         {"from", older.mod_revision},
                         {"to", newer.mod_revision},
                         {"fields", different_fields(key->name, older.value, newer.value)}};
  return story;
}

}  // namespace etcdpp::console
