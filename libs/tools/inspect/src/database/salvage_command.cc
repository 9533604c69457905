#include <array>

#include <etcdpp/bolt/errc.h>
#include <etcdpp/bolt/file_writer.h>
#include <etcdpp/inspect/database/command.h>
#include <etcdpp/mvcc/key_value.h>
#include <etcdpp/mvcc/revision.h>

#include "compaction_evidence.h"
#include "one_commit.h"
#include "spill.h"

namespace etcdpp::inspect::database {

namespace {

// Writes the new database. It merges the rows of the trees, which come in order, with the rows that were found outside
// of them.
class Merge {
 public:
  Merge(bolt::Writer& rows, Spill& outside) : rows_(rows), outside_(outside) {}

  base::Result<> add(const SavedRow& row) {
    ETCDPP_TRY(outside_before(row.bucket, row.key));
    // If a row is in both, the version of the tree is used.
    if (next_ < outside_.entries().size() && outside_.entries()[next_].bucket == row.bucket && outside_.entries()[next_].key == row.key) ++next_;
    ++from_tree_[static_cast<std::size_t>(row.bucket)];
    return put(row.bucket, row.key, row.value);
  }
  base::Result<> finish() {
    while (next_ < outside_.entries().size()) ETCDPP_TRY(put_next());
    return begin_up_to(Bucket::kMeta);
  }
  std::uint64_t from_tree(Bucket bucket) const { return from_tree_[static_cast<std::size_t>(bucket)]; }
  std::uint64_t out_of_order() const { return out_of_order_; }
  std::uint64_t from_outside(Bucket bucket) const { return from_outside_[static_cast<std::size_t>(bucket)]; }

 private:
  base::Result<> outside_before(Bucket bucket, base::BytesView key) {
    while (next_ < outside_.entries().size()) {
      const Spill::Entry& entry = outside_.entries()[next_];
      if (entry.bucket > bucket || (entry.bucket == bucket && entry.key >= key)) return {};
      ETCDPP_TRY(put_next());
    }
    return {};
  }
  base::Result<> put_next() {
    const Spill::Entry& entry = outside_.entries()[next_++];
    ETCDPP_ASSIGN(const base::Bytes value, outside_.value(entry));
    ++from_outside_[static_cast<std::size_t>(entry.bucket)];
    return put(entry.bucket, entry.key, value);
  }
  base::Result<> put(Bucket bucket, base::BytesView key, base::BytesView value) {
    // A damaged list of buckets may name a bucket twice, or in the wrong order.
    if (std::pair(static_cast<int>(bucket), key) <= std::pair(current_, base::BytesView(last_)) && current_ > 0) {
      ++out_of_order_;
      return {};
    }
    ETCDPP_TRY(begin_up_to(bucket));
    last_ = key;
    return rows_.add(key, value);
  }
  // Creates all ten buckets, also the empty ones, because etcd needs them.
  base::Result<> begin_up_to(Bucket bucket) {
    while (current_ < static_cast<int>(bucket)) ETCDPP_TRY(rows_.begin_bucket(backend::bucket_name(static_cast<Bucket>(++current_))));
    return {};
  }

  bolt::Writer& rows_;
  Spill& outside_;
  std::size_t next_ = 0;
  int current_ = 0;
  base::Bytes last_;
  std::uint64_t out_of_order_ = 0;
  std::array<std::uint64_t, 11> from_tree_{};
  std::array<std::uint64_t, 11> from_outside_{};
};

// Whether a row can be valid in its bucket. Other rows would make the new database as bad as the old one.
bool is_usable(const SavedRow& row) {
  if (row.key.empty() || row.key.size() > bolt::Writer::kLongestKey || row.value.size() > bolt::Writer::kLongestValue) return false;
  return row.bucket != Bucket::kKey || (mvcc::decode_row_key(row.key) && mvcc::decode_key_value(row.value));
}

// Drops the rows from outside of the trees that a compaction had removed. Returns their number.
base::Result<std::size_t> leave_out_compacted(Context& context, const std::string& file, Engine engine, CompactionEvidence& evidence, Spill& outside) {
  if (!evidence.has_candidates()) return std::size_t{0};
  const auto tree_only = salvage(context.env, file, engine, [&](const SavedRow& row) -> base::Result<> {
    if (!row.in_tree) return enough();
    if (row.bucket == Bucket::kKey) evidence.add_tree_row(row);
    return {};
  });
  if (!tree_only && !is_enough(tree_only.error())) return tree_only.error();
  ETCDPP_TRY(find_earlier_trees(context.env, file, engine, evidence.compacted(), [&](std::vector<mvcc::Revision> rows) { evidence.offer_earlier_tree(std::move(rows)); }));
  evidence.decide();
  return outside.remove_if([&](const Spill::Entry& entry) {
    return entry.bucket == Bucket::kKey && evidence.verdict(entry.key) == CompactionEvidence::Verdict::kRemoved;
  });
}

// Lists the keys whose newest value comes from an old page, without proof that it was still the current one. Returns
// their number.
base::Result<std::uint64_t> print_unproven(Context& context, const CompactionEvidence& evidence, Spill& outside) {
  constexpr std::uint64_t kMostNamed = 1'000;
  std::uint64_t count = 0;
  for (const Spill::Entry& entry : outside.entries()) {
    if (entry.bucket != Bucket::kKey || evidence.verdict(entry.key) != CompactionEvidence::Verdict::kUnproven) continue;
    if (count == 0) context.printer.begin_table("Taken without proof: these keys may have been deleted or overwritten before the compaction");
    if (++count > kMostNamed) continue;
    ETCDPP_ASSIGN(const base::Bytes value, outside.value(entry));
    context.printer.print({{"unproven_key", Data{base::Bytes(mvcc::decode_key_value(value)->key)}}, {"revision", mvcc::decode_row_key(entry.key)->revision.main}});
  }
  return count;
}

}  // namespace

base::Result<Exit> salvage_command(Context& context) {
  const Options& options = context.options;
  ETCDPP_ASSIGN(const std::string file, find_database(context.env, options.path));
  ETCDPP_ASSIGN(const auto engine, detect_engine(context.env, file));
  if (!engine) return context.open(file).error();
  const CommitWatch watch(context.env, file);
  ETCDPP_ASSIGN(const auto output, bolt::FileWriter::create(context.env, options.other));

  // The file is read more than once. The first pass collects only the rows outside of the trees, and the last one
  // merges them.
  ETCDPP_ASSIGN(const auto outside, Spill::create(context.env, options.other));
  context.progress.begin("looking for rows", 0);
  std::uint64_t refused = 0;
  CompactionEvidence evidence;
  ETCDPP_TRY(salvage(context.env, file, *engine, [&](const SavedRow& row) -> base::Result<> {
    context.progress.add(row.key.size() + row.value.size());
    evidence.add(row);
    if (row.in_tree || !row.lost || !is_usable(row)) return {};
    return outside->add(row.bucket, row.key, row.value);
  }));
  ETCDPP_TRY(outside->sort());
  ETCDPP_ASSIGN(std::size_t compacted, leave_out_compacted(context, file, *engine, evidence, *outside));
  Merge merge(output->rows(), *outside);
  context.progress.begin("writing rows", 0);
  ETCDPP_ASSIGN(const SalvageOutcome outcome, salvage(context.env, file, *engine, [&](const SavedRow& row) -> base::Result<> {
    context.progress.add(row.key.size() + row.value.size());
    if (!row.in_tree) return {};
    if (!is_usable(row)) {
      ++refused;
      return {};
    }
    if (row.bucket == Bucket::kKey && evidence.is_stale(row.key)) {
      ++compacted;
      return {};
    }
    return merge.add(row);
  }));
  ETCDPP_TRY(watch.check());
  ETCDPP_TRY(merge.finish());
  ETCDPP_ASSIGN(const bolt::Plan plan, output->finish(options.snapshot));
  context.progress.clear();

  std::uint64_t rows_from_outside = 0;
  for (const Bucket bucket : backend::kBuckets) {
    rows_from_outside += merge.from_outside(bucket);
    context.printer.print({{"bucket", Text{std::string(backend::bucket_name(bucket))}},
                           {"rows", merge.from_tree(bucket) + merge.from_outside(bucket)},
                           {"from_damaged_trees", merge.from_outside(bucket)}});
  }
  ETCDPP_ASSIGN(const std::uint64_t unproven, print_unproven(context, evidence, *outside));
  if (!outcome.losses.empty()) context.printer.begin_table("Damage");
  for (const Problem& loss : outcome.losses) context.printer.print({{"where", Text{loss.where}}, {"problem", Text{loss.what}}});
  context.printer.end_table();
  if (context.printer.format() == Format::kTable) context.printer.out().write("\n");
  context.printer.print_list({{"written", Data{options.other}},
                              {"bytes", plan.bytes()},
                              {"rows", plan.rows},
                              {"from_damaged_trees", rows_from_outside},
                              {"without_proof", unproven},
                              {"left_out_as_compacted", static_cast<std::uint64_t>(compacted)},
                              {"several_versions", outside->ambiguous()},
                              {"unusable_rows", refused + merge.out_of_order()},
                              {"damaged_places", outcome.loss_count}});
  return outcome.loss_count == 0 && refused + merge.out_of_order() == 0 ? Exit::kFine : Exit::kDamage;
}

}  // namespace etcdpp::inspect::database
