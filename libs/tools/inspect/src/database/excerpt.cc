#include "excerpt.h"

#include <algorithm>
#include <utility>

#include <leasepb/lease.pb.h>

#include <etcdpp/mvcc/compaction.h>

#include "key_rows.h"

namespace etcdpp::inspect::database {

base::Result<Excerpt> Excerpt::choose(Context& context, Source& source) {
  Excerpt excerpt(context, source);
  const Options& options = context.options;
  if (options.revision == 0 && options.prefix.empty()) return excerpt;
  source.show(context.progress, "reading keys");
  ETCDPP_ASSIGN(const KeySpace space, key_space_at(context, source, options.revision, options.prefix));
  excerpt.revision_ = space.revision;
  excerpt.values_ = rows_of_values(space);
  for (const auto& [key, state] : space.keys)
    if (state.lease != 0) excerpt.leases_.push_back(static_cast<std::uint64_t>(state.lease));
  std::ranges::sort(excerpt.leases_);
  return excerpt;
}

base::Result<> Excerpt::scan(Bucket bucket, const backend::RowVisitor& visit) {
  if (bucket == Bucket::kKey) return is_compacted() ? scan_values(visit) : scan_history(visit);
  Rows rows;
  ETCDPP_TRY(source_.scan(bucket, [&](const Row& row) -> base::Result<> {
    if (row.intact) {
      rows.emplace_hint(rows.end(), row.key, row.value);
    } else {
      ++context_.bad_checksums;
    }
    return {};
  }));
  if (bucket == Bucket::kLease) choose_leases(rows);
  if (bucket == Bucket::kMeta && is_compacted()) {
    for (const base::BytesView mark : {mvcc::kScheduledCompactRevKey, mvcc::kFinishedCompactRevKey})
      rows[base::Bytes(mark)] = mvcc::RowKeyBytes({revision_, 0}, false).view();
  }
  for (const auto& [key, value] : rows) ETCDPP_TRY(visit(key, value));
  return {};
}

base::Result<> Excerpt::scan_history(const backend::RowVisitor& visit) {
  const mvcc::RowKeyBytes last({revision_, INT64_MAX}, true);
  return source_.scan(Bucket::kKey, [&](const Row& row) -> base::Result<> {
    if (row.intact) return revision_ > 0 && row.key > last.view() ? enough() : visit(row.key, row.value);
    // With a revision, choose() has counted this row.
    if (revision_ == 0) ++context_.bad_checksums;
    return {};
  });
}

base::Result<> Excerpt::scan_values(const backend::RowVisitor& visit) {
  ETCDPP_TRY(source_.find_rows(values_, [&](const Row& row) { return visit(row.key, row.value); }));
  if (!values_.empty() && values_.back().main == revision_) return {};
  // `snapshot status` and `snapshot restore --bump-revision` take the revision from the last row. A tombstone without a
  // key carries it, and no client can see that row.
  return visit(mvcc::RowKeyBytes({revision_, 0}, true), {});
}

void Excerpt::choose_leases(Rows& rows) {
  if (!context_.options.prefix.empty()) {
    std::erase_if(rows, [&](const auto& row) {
      return row.first.size() != 8 || !std::ranges::binary_search(leases_, base::get_be64(row.first.data()));
    });
  }
  for (const std::uint64_t id : leases_) {
    base::Bytes key(8, '\0');
    base::put_be64(key.data(), id);
    if (rows.contains(key)) continue;
    leasepb::Lease lease;
    lease.set_id(static_cast<std::int64_t>(id));
    lease.set_ttl(kNewLeaseSeconds);
    rows.emplace(std::move(key), lease.SerializeAsString());
    ++new_leases_;
  }
}

}  // namespace etcdpp::inspect::database
