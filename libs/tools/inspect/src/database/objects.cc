#include "objects.h"

#include <algorithm>
#include <map>
#include <vector>

#include <etcdpp/kubernetes/value.h>

namespace etcdpp::inspect::database {

namespace {

/// The rows of one key of a damaged database, wherever they are in the file.
class SalvagedKey final : public Source {
 public:
  SalvagedKey(std::string path, Engine engine) : path_(std::move(path)), engine_(engine) {}

  /// Rows are never changed, so a row that is found twice is the same.
  void add(const SavedRow& row, base::BytesView wanted) {
    if (row.bucket == Bucket::kMeta && row.in_tree) meta_.emplace(row.key, row.value);
    const auto kv = mvcc::decode_key_value(row.value);
    if (row.bucket != Bucket::kKey || !mvcc::decode_row_key(row.key) || !kv) return;
    if (kv->key == wanted) rows_.emplace(row.key, row.value);
    if (row.key > newest_key_) {
      newest_key_ = row.key;
      newest_value_ = row.value;
    }
  }
  void finish() {
    if (!newest_key_.empty()) rows_.emplace(newest_key_, newest_value_);
  }

  const std::string& path() const override { return path_; }
  base::Result<FileFacts> facts() override {
    FileFacts facts;
    facts.engine = engine_;
    return facts;
  }
  base::Result<PageCheck> check_pages() override { return PageCheck(); }
  base::Result<std::vector<Problem>> contradictions(const RowTotals&) override { return std::vector<Problem>(); }
  base::Result<std::vector<base::Bytes>> foreign_buckets() override { return std::vector<base::Bytes>(); }
  base::Result<std::vector<Bucket>> buckets() override { return std::vector{Bucket::kKey}; }

 protected:
  base::Result<> do_scan(Bucket bucket, const RowVisitor& visit) override {
    if (bucket == Bucket::kKey) return do_scan_rows({}, visit);
    if (bucket != Bucket::kMeta) return {};
    for (const auto& [key, value] : meta_) ETCDPP_TRY(visit({key, value}));
    return {};
  }
  base::Result<> do_scan_rows(base::BytesView first, const RowVisitor& visit) override {
    for (auto row = rows_.lower_bound(first); row != rows_.end(); ++row) ETCDPP_TRY(visit({row->first, row->second}));
    return {};
  }

 private:
  const std::string path_;
  const Engine engine_;
  std::map<base::Bytes, base::Bytes, std::less<>> rows_, meta_;
  base::Bytes newest_key_, newest_value_;
};

}  // namespace

base::Result<base::Bytes> value_in_state(Source& source, const KeyState& state) {
  base::Bytes value;
  ETCDPP_TRY(source.find_rows({&state.modified, 1}, [&](const Row& row) -> base::Result<> {
    ETCDPP_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(row.value));
    value = kv.value;
    return {};
  }));
  return value;
}

base::Result<Exit> print_objects(Context& context, Source& source, ObjectOrder order, KeysThat which) {
  const Options& options = context.options;
  source.show(context.progress, "reading keys");
  ETCDPP_ASSIGN(KeySpace space, key_space_at(context, source, options.revision, options.prefix, which));
  if (order == ObjectOrder::kByCreation) std::ranges::stable_sort(space.keys, {}, [](const auto& each) { return each.second.create_revision; });
  context.progress.begin("writing objects", 0);
  for (const auto& [key, state] : space.keys) {
    kubernetes::Node document;
    if (state.has_value()) {
      ETCDPP_ASSIGN(const base::Bytes value, value_in_state(source, state));
      document = kubernetes::describe(key, value, options.secrets);
    } else {
      document.add("key", base::printable(key));
      document.add("problem", "A compaction has removed the last value of this key.");
    }
    context.printer.print_document(document);
    if (context.printer.out().closed()) break;
  }
  return Exit::kFine;
}

base::Result<std::unique_ptr<Source>> open_for_key(Context& context) {
  const Options& options = context.options;
  if (!options.salvage) return context.open_only(options.path);
  ETCDPP_ASSIGN(const std::string file, find_database(context.env, options.path));
  ETCDPP_ASSIGN(const auto engine, detect_engine(context.env, file));
  if (!engine) return context.open(file).error();
  auto found = std::make_unique<SalvagedKey>(file, *engine);
  context.progress.begin("looking for the key in all pages", 0);
  ETCDPP_TRY(salvage(context.env, file, *engine, [&](const SavedRow& row) -> base::Result<> {
    context.progress.add(row.key.size() + row.value.size());
    found->add(row, options.key);
    return {};
  }));
  found->finish();
  return found;
}

}  // namespace etcdpp::inspect::database
