#include "row_audit.h"

#include <array>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "environment.h"
#include "mapped_page.h"
#include "path_check.h"
#include "row_format.h"
#include "row_sum.h"

namespace etcdpp::backend {

namespace {

/// All subsets of this many corrupt rows are tried. Further ones are taken to have their original checksums.
constexpr std::size_t kMaxSuspectChecksums = 12;

/// Visits the stored rows of a tree without LMDB's cursor, which cannot pass a corrupt row safely.
base::Result<> visit_stored_rows(const Environment& environment, MDB_txn* transaction, std::string_view tree,
                                 const std::function<bool()>& proceed,
                                 const std::function<void(base::BytesView key, base::BytesView stored)>& visit) {
  PathCheck path(environment, transaction, tree);
  base::ReadAhead ahead = environment.read_ahead();
  ETCDPP_TRY(path.to_first());
  while (!proceed || proceed()) {
    const PageView& leaf = path.leaf();
    ahead.note(leaf.number() * leaf.bytes().size(), leaf.bytes().size());
    if (!leaf.keys_ascend()) return damaged_page(environment, leaf.number(), "has keys out of order");
    for (std::size_t i = 0; i < leaf.count(); ++i) {
      ETCDPP_ASSIGN(const base::BytesView stored, mapped_value(environment, leaf, i));
      visit(leaf.key(i), stored);
    }
    if (path.below().empty()) return {};
    ETCDPP_TRY(path.to(path.below()));
  }
  return base::Error(Errc::kCancelled);
}

/// Returns `row_sum` minus `key_tree_sum` and the checksums of the small buckets.
base::Result<std::uint64_t> rest_of_row_sum(const Environment& environment, MDB_txn* transaction,
                                            std::uint64_t key_tree_sum, RowAudit& audit) {
  std::uint64_t sum = key_tree_sum;
  ETCDPP_TRY(visit_stored_rows(environment, transaction, "small", {}, [&](auto key, auto stored) {
    sum += stored_checksum(stored);
    if (!row_is_whole("small", key, stored)) audit.has_corrupt_small_rows = true;
  }));
  std::optional<std::uint64_t> recorded;
  ETCDPP_TRY(visit_stored_rows(environment, transaction, "own", {}, [&](auto key, auto stored) {
    if (key == own_key::kRowSum) recorded = decode_own_row(key, stored);
  }));
  if (!recorded) return base::Error(Errc::kCorrupt, environment.path() + ": row_sum is missing or corrupt");
  return *recorded - sum;
}

base::Error wrong_row_sum(const Environment& environment) {
  return {Errc::kCorrupt, environment.path() + ": the checksums of the rows do not add up to row_sum"};
}

/// The checksum that fits the present bytes of a stored row of the tree `key`.
std::uint32_t fitting_checksum(base::BytesView key, base::BytesView stored, RowFormat format) {
  std::array<char, kTrailerSize> trailer{};
  put_trailer(trailer.data(), static_cast<std::uint8_t>(Bucket::kKey), key,
              stored.substr(0, stored.size() - kTrailerSize), format);
  return stored_checksum({trailer.data(), trailer.size()});
}

}  // namespace

base::Result<> check_row_sum(const Environment& environment, MDB_txn* transaction, std::uint64_t key_tree_sum) {
  RowAudit audit;
  ETCDPP_ASSIGN(const std::uint64_t rest, rest_of_row_sum(environment, transaction, key_tree_sum, audit));
  if (rest != 0) return wrong_row_sum(environment);
  return {};
}

base::Result<RowAudit> audit_rows(const Environment& environment, MDB_txn* transaction,
                                  const std::function<bool()>& proceed) {
  std::uint64_t sum = 0;
  std::vector<std::pair<base::Bytes, std::uint64_t>> suspects;
  ETCDPP_TRY(visit_stored_rows(environment, transaction, "key", proceed, [&](auto key, auto stored) {
    sum += stored_checksum(stored);
    const std::optional<RowFormat> format = format_of(stored);
    if (format && suspects.size() < kMaxSuspectChecksums && !row_is_whole("key", key, stored))
      suspects.emplace_back(key, std::uint64_t{fitting_checksum(key, stored, *format)} - stored_checksum(stored));
  }));
  RowAudit audit;
  ETCDPP_ASSIGN(const std::uint64_t rest, rest_of_row_sum(environment, transaction, sum, audit));
  for (std::size_t subset = 0; subset < std::size_t{1} << suspects.size(); ++subset) {
    audit.changed_checksums.clear();
    std::uint64_t explained = 0;
    for (std::size_t i = 0; i < suspects.size(); ++i) {
      if ((subset >> i & 1U) == 0) continue;
      explained += suspects[i].second;
      audit.changed_checksums.insert(suspects[i]);
    }
    if (explained == rest) return audit;
  }
  return wrong_row_sum(environment);
}

}  // namespace etcdpp::backend
