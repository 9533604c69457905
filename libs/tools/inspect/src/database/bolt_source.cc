#include <etcdpp/bolt/reader.h>
#include <etcdpp/bolt/verify.h>
#include <etcdpp/inspect/database/source.h>

#include "bolt_history.h"

namespace etcdpp::inspect::database {

namespace {

class BoltSource final : public Source {
 public:
  BoltSource(base::Env& env, std::unique_ptr<bolt::Reader> reader) : env_(env), reader_(std::move(reader)) {}

  const std::string& path() const override { return reader_->path(); }

  base::Result<FileFacts> facts() override {
    FileFacts facts;
    facts.engine = Engine::kBbolt;
    facts.file_size = reader_->file_size();
    facts.page_size = reader_->meta().page_size;
    facts.pages = reader_->meta().pages;
    facts.transaction = reader_->meta().transaction;
    return facts;
  }

  std::uint64_t transaction() override { return reader_->meta().transaction; }

  base::Result<PageCheck> check_pages() override {
    ETCDPP_ASSIGN(const bolt::Verdict verdict, bolt::verify(*reader_));
    PageCheck check;
    for (const auto& problem : verdict.problems) check.problems.push_back(as_problem(problem));
    check.problem_count = verdict.problem_count;
    check.free_pages = verdict.free_pages;
    check.overtaken = verdict.overtaken;
    return check;
  }

  base::Result<std::vector<Problem>> contradictions(const RowTotals& totals) override {
    std::vector<Problem> found;
    ETCDPP_ASSIGN(auto gone, rows_gone_since_earlier_commit(*reader_));
    if (gone) {
      found.push_back(std::move(*gone));
    } else if (totals.key_rows == 0) {
      // The tree does not show that there were rows, but the pages outside of it may.
      ETCDPP_ASSIGN(const SalvageOutcome outcome, salvage_bolt(env_, path(), [](const SavedRow&) -> base::Result<> { return {}; }));
      for (const Problem& loss : outcome.losses)
        if (loss.where == kKeyBucket) found.push_back(loss);
    }
    return found;
  }

  base::Result<std::vector<base::Bytes>> foreign_buckets() override {
    ETCDPP_ASSIGN(const auto all, reader_->buckets());
    std::vector<base::Bytes> foreign;
    for (const auto& bucket : all)
      if (!backend::bucket_named(bucket.name)) foreign.push_back(bucket.name);
    return foreign;
  }

  base::Result<std::vector<Bucket>> buckets() override {
    ETCDPP_ASSIGN(const auto all, reader_->buckets());
    std::vector<Bucket> known;
    for (const auto& bucket : all)
      if (const auto name = backend::bucket_named(bucket.name)) known.push_back(*name);
    return known;
  }

  base::Result<> scan_foreign(base::BytesView name, const RowVisitor& visit) override {
    return reader_->scan(name, {}, [&](base::BytesView key, base::BytesView value) { return visit({key, value, true}); });
  }

 protected:
  base::Result<> do_scan(Bucket bucket, const RowVisitor& visit) override {
    return reader_->scan(backend::bucket_name(bucket), {},
                         [&](base::BytesView key, base::BytesView value) { return visit({key, value, true}); });
  }
  base::Result<> do_scan_rows(base::BytesView first, const RowVisitor& visit) override {
    return reader_->scan(backend::bucket_name(Bucket::kKey), first,
                         [&](base::BytesView key, base::BytesView value) { return visit({key, value, true}); });
  }

 private:
  base::Env& env_;
  std::unique_ptr<bolt::Reader> reader_;
};

}  // namespace

base::Result<std::unique_ptr<Source>> open_bolt_source(base::Env& env, const std::string& file) {
  ETCDPP_ASSIGN(auto reader, bolt::Reader::open(env, file));
  return std::unique_ptr<Source>(std::make_unique<BoltSource>(env, std::move(reader)));
}

}  // namespace etcdpp::inspect::database
