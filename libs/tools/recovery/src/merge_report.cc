#include "merge_report.h"

namespace etcdpp::recovery {

namespace {

using backend::Bucket;

constexpr std::size_t kMaxNamedLosses = 100;

std::string quoted_name(base::BytesView name) {
  constexpr std::size_t kMaxShown = 256;
  return '"' + std::string(name.substr(0, kMaxShown)) + (name.size() > kMaxShown ? "...\"" : "\"");
}

std::optional<std::int64_t> revision_at(base::BytesView position) {
  const auto at = mvcc::decode_row_key(position.substr(0, mvcc::kRowKeyBytes));
  return at ? std::optional(at->revision.main) : std::nullopt;
}

void name_small_gaps(const SalvagedCopy& target, const MergePlan& plan, std::vector<std::string>& losses) {
  for (const Bucket bucket : backend::kBuckets) {
    RowRanges gaps = positions_of(bucket);
    gaps.intersect(plan.small_gaps);
    if (bucket == Bucket::kKey || gaps.empty()) continue;
    const std::string name(backend::bucket_name(bucket));
    losses.push_back("Rows of bucket " + name +
                     " may be missing or outdated: no database with the same applied index has that part intact.");
    for (const base::Bytes& position : target.small_damage.corrupt) {
      if (!position.starts_with(static_cast<char>(bucket)) || !gaps.contains(position)) continue;
      const base::Bytes key = position.substr(1);
      losses.push_back(
          "The row " + (bucket == Bucket::kLease ? base::hex(key) : quoted_name(key)) + " of bucket " + name +
          (plan.small.contains({bucket, key}) ? " comes from an old page, and may be outdated." : " is lost."));
    }
  }
}

void name_key_gaps(const SalvagedCopy& target, const MergePlan& plan, std::vector<std::string>& losses) {
  for (const auto& [first, end] : plan.key_gaps) {
    const auto from = revision_at(first), to = revision_at(end);
    const auto& corrupt = target.key_damage.corrupt;
    if (end != first + '\0' || !corrupt.contains(first))
      losses.push_back("Changes between " + (from ? "revision " + std::to_string(*from) : "the first revision") +
                       " and " + (to ? "revision " + std::to_string(*to) : "the end of the database") +
                       " may be missing. Their keys are then absent, or have older values.");
    for (auto row = corrupt.lower_bound(first); row != corrupt.end() && *row < end; ++row) {
      const auto at = mvcc::decode_row_key(*row);
      if (!at || plan.has_change(*row)) continue;
      const auto key = target.corrupt_keys.find(*row);
      losses.push_back("The change at revision " + std::to_string(at->revision.main) +
                       (key == target.corrupt_keys.end() ? "" : ", whose key reads " + quoted_name(key->second) + ",") +
                       " is lost.");
    }
  }
}

std::string doubt_about(const MergePlan::Row& row) {
  return "The value of " + quoted_name(row.change->key) + " at revision " +
         std::to_string(row.change->at.revision.main) + " in " + row.copy->path +
         " may have been deleted or overwritten before the last compaction.";
}

}  // namespace

MergeReport describe_merge(const SalvagedCopy& target, const MergePlan& plan) {
  MergeReport report;
  for (const auto& [path, rows] : plan.supplied)
    report.sources.push_back("The database " + path + " supplies " + std::to_string(rows) +
                             (rows == 1 ? " row." : " rows."));
  std::vector<std::string>& losses = report.losses;
  if (!plan.complete())
    losses.emplace_back(
        "The rows of the damaged database that cannot be read are lost, unless another directory supplies them.");
  if (plan.may_hide_damage)
    losses.emplace_back(
        "Some rows of the damaged database may be wrong or missing unnoticed, because no checksums show how far the "
        "damage reaches.");
  for (const SalvagedCopy* copy : plan.contradicting)
    losses.push_back(
        "Some values may be wrong: " + copy->path +
        " has other changes at the same revisions, and is not used. If it is right, name only its directory.");
  name_small_gaps(target, plan, losses);
  name_key_gaps(target, plan, losses);
  const std::size_t count = losses.size() + plan.left_out.size() + plan.unproven.size();
  for (const MergePlan::Row& row : plan.left_out)
    if (losses.size() < kMaxNamedLosses) losses.push_back(doubt_about(row) + " It is left out.");
  for (const MergePlan::Row& row : plan.unproven)
    if (losses.size() < kMaxNamedLosses) losses.push_back(doubt_about(row) + " It is used.");
  if (count > kMaxNamedLosses) {
    losses.resize(kMaxNamedLosses);
    losses.push_back("These are the first " + std::to_string(kMaxNamedLosses) + " of " + std::to_string(count) +
                     " findings about rows.");
  }
  return report;
}

}  // namespace etcdpp::recovery
