#include <map>

#include <etcdpp/kubernetes/changes.h>

#include "history_difference.h"
#include "objects.h"

namespace etcdpp::inspect::database {

namespace {

Json state_json(const KeyState& state) {
  return {R"({"create_revision":)" + std::to_string(state.create_revision) + R"(,"mod_revision":)" + std::to_string(state.modified.main) +
          R"(,"version":)" + std::to_string(state.version) + R"(,"lease":")" + base::hex(static_cast<std::uint64_t>(state.lease)) +
          R"(","value_bytes":)" + std::to_string(state.value_size) + "}"};
}

// The rows of a bucket other than `key`, without those that differ between any two members.
base::Result<std::map<base::Bytes, base::Bytes>> rows_of(Context& context, Source& source, Bucket bucket) {
  std::map<base::Bytes, base::Bytes> rows;
  ETCDPP_TRY(source.scan(bucket, [&](const Row& row) -> base::Result<> {
    if (!row.intact) ++context.bad_checksums;
    if (bucket == Bucket::kMeta && (row.key == "consistent_index" || row.key == "term")) return {};
    rows.emplace(row.key, row.value);
    return {};
  }));
  return rows;
}

class Diff {
 public:
  Diff(Context& context, Source& a, Source& b) : context_(context), a_(a), b_(b) {}

  void print(Bucket bucket, base::BytesView key, const std::string& what, Field a, Field b) {
    different_ = true;
    context_.printer.print({{"bucket", Text{std::string(backend::bucket_name(bucket))}}, {"key", Data{base::Bytes(key)}}, {"difference", Text{what}}, std::move(a), std::move(b)});
  }

  base::Result<> keys(const KeySpace& a, const KeySpace& b) {
    auto left = a.keys.begin();
    auto right = b.keys.begin();
    while ((left != a.keys.end() || right != b.keys.end()) && !context_.printer.out().closed()) {
      const bool in_a = right == b.keys.end() || (left != a.keys.end() && left->first <= right->first);
      const bool in_b = left == a.keys.end() || (right != b.keys.end() && right->first <= left->first);
      ETCDPP_TRY(compare(in_a ? left->first : right->first, in_a ? &left->second : nullptr, in_b ? &right->second : nullptr));
      if (in_a) ++left;
      if (in_b) ++right;
    }
    return {};
  }

  base::Result<> history() {
    ETCDPP_ASSIGN(const auto found, first_difference(context_, a_, b_));
    if (!found) return {};
    different_ = true;
    const std::string revision = std::to_string(found->revision);
    Record record{{"bucket", Text{"history"}},
                  {"key", Data{found->key}},
                  {"difference", Text{found->at_compaction ? "at or before the compaction at revision " + revision : "first at revision " + revision}},
                  {"a", Text{found->a}},
                  {"b", Text{found->b}}};
    if (context_.printer.format() != Format::kTable) record.push_back({"revision", found->revision});
    context_.printer.print(record);
    return {};
  }

  base::Result<> others(Source& a, Source& b) {
    for (const Bucket bucket : backend::kBuckets) {
      if (bucket == Bucket::kKey) continue;
      // The hash of a password is never shown.
      const auto shown = [&](const char* name, const base::Bytes& value) {
        return bucket == Bucket::kAuthUsers ? Field{name, Text{std::to_string(value.size()) + " bytes"}} : Field{name, Data{value}};
      };
      ETCDPP_ASSIGN(const auto left, rows_of(context_, a, bucket));
      ETCDPP_ASSIGN(const auto right, rows_of(context_, b, bucket));
      for (const auto& [key, value] : left) {
        const auto there = right.find(key);
        if (there == right.end()) {
          print(bucket, key, "only in A", shown("a", value), {"b", None{}});
        } else if (there->second != value) {
          print(bucket, key, "value", shown("a", value), shown("b", there->second));
        }
      }
      for (const auto& [key, value] : right)
        if (!left.contains(key)) print(bucket, key, "only in B", {"a", None{}}, shown("b", value));
    }
    return {};
  }

  bool different() const { return different_; }

 private:
  /// Compares a key. The state is null where the key does not exist.
  base::Result<> compare(base::BytesView key, const KeyState* a, const KeyState* b) {
    const std::string what = a && b ? differing_fields(*a, *b) : a ? "only in A" : "only in B";
    if (what.empty()) return {};
    if (context_.printer.format() == Format::kYaml) return print_object(key, what, a, b);
    const bool json = context_.printer.format() == Format::kJson;
    const auto side = [&](const char* name, const KeyState* state) {
      if (!state) return Field{name, None{}};
      return json ? Field{name, state_json(*state)} : Field{name, Text{state_text(*state)}};
    };
    print(Bucket::kKey, key, what, side("a", a), side("b", b));
    return {};
  }

  /// Shows the object if it is only in one database, and otherwise its fields that differ.
  base::Result<> print_object(base::BytesView key, const std::string& what, const KeyState* a, const KeyState* b) {
    different_ = true;
    kubernetes::Node document;
    document.add("key", key);
    document.add("difference", what);
    if (a) document.add("revisionInA", a->modified.main);
    if (b) document.add("revisionInB", b->modified.main);
    ETCDPP_ASSIGN(const base::Bytes in_a, a ? value_in_state(a_, *a) : base::Bytes());
    ETCDPP_ASSIGN(const base::Bytes in_b, b ? value_in_state(b_, *b) : base::Bytes());
    const kubernetes::Secrets secrets = context_.options.secrets;
    if (!a || !b) document.add("object", kubernetes::describe(key, a ? in_a : in_b, secrets));
    else if (in_a != in_b) document.add("changes", kubernetes::differences(key, in_a, in_b, secrets, {"a", "b"}));
    context_.printer.print_document(document);
    return {};
  }

  Context& context_;
  Source& a_;
  Source& b_;
  bool different_ = false;
};

}  // namespace

base::Result<Exit> diff_command(Context& context) {
  const Options& options = context.options;
  // Only keys have a history, so the other buckets are compared only at the current revision.
  const bool all_buckets = options.revision == 0 && options.prefix.empty();
  ETCDPP_ASSIGN(const auto a, all_buckets ? context.open(options.path) : context.open_only(options.path));
  ETCDPP_ASSIGN(const auto b, all_buckets ? context.open(options.other) : context.open_only(options.other));
  Diff diff(context, *a, *b);
  {
    a->show(context.progress, "reading A");
    ETCDPP_ASSIGN(const KeySpace left, key_space_at(context, *a, options.revision, options.prefix));
    b->show(context.progress, "reading B");
    ETCDPP_ASSIGN(const KeySpace right, key_space_at(context, *b, options.revision, options.prefix));
    ETCDPP_TRY(diff.keys(left, right));
  }
  ETCDPP_TRY(diff.history());
  if (all_buckets) ETCDPP_TRY(diff.others(*a, *b));
  return diff.different() ? Exit::kNo : Exit::kFine;
}

}  // namespace etcdpp::inspect::database
