#include <etcdpp/recovery/containment.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <unordered_map>

#include <etcdpp/inspect/database/source.h>
#include <etcdpp/mvcc/compaction.h>
#include <etcdpp/mvcc/key_value.h>
#include <etcdpp/mvcc/revision.h>

namespace etcdpp::recovery {

namespace {

/// The keys of a database at one revision.
struct LivingKeys {
  /// The sum of the hashes of their rows.
  std::size_t digest = 0;
  /// The last and the compact revision of the whole database.
  std::int64_t revision = 1;
  std::int64_t compacted = 0;
};

base::Result<LivingKeys> living_keys(base::Env& env, const std::string& path, std::int64_t revision,
                                     base::ProgressBar& progress) {
  using inspect::database::Row;
  ETCDPP_ASSIGN(const auto source, inspect::database::open_source(env, path));
  LivingKeys keys;
  ETCDPP_TRY(source->scan(backend::Bucket::kMeta, [&](const Row& row) -> base::Result<> {
    if (row.key != mvcc::kScheduledCompactRevKey && row.key != mvcc::kFinishedCompactRevKey) return {};
    if (const auto mark = mvcc::decode_row_key(row.value))
      keys.compacted = std::max(keys.compacted, mark->revision.main);
    return {};
  }));
  keys.revision = std::max(keys.revision, keys.compacted);
  std::unordered_map<base::Bytes, std::size_t> hashes;
  source->show(progress, "comparing keys");
  ETCDPP_TRY(source->scan(backend::Bucket::kKey, [&](const Row& row) -> base::Result<> {
    ETCDPP_ASSIGN(const mvcc::RowKey at, mvcc::decode_row_key(row.key));
    keys.revision = std::max(keys.revision, at.revision.main);
    // The row that holds the place of a raised revision is empty.
    if (at.revision.main > revision || row.value.empty()) return {};
    ETCDPP_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(row.value));
    if (at.tombstone)
      hashes.erase(base::Bytes(kv.key));
    else
      hashes[base::Bytes(kv.key)] = std::hash<base::BytesView>()(row.value);
    return {};
  }));
  for (const auto& [key, hash] : hashes) keys.digest += hash;
  return keys;
}

}  // namespace

base::Result<Containment> containment(base::Env& env, const std::string& later, const std::string& earlier,
                                      base::ProgressBar& progress) {
  ETCDPP_ASSIGN(const LivingKeys part, living_keys(env, earlier, std::numeric_limits<std::int64_t>::max(), progress));
  ETCDPP_ASSIGN(const LivingKeys whole, living_keys(env, later, part.revision, progress));
  if (whole.revision < part.revision) return Containment::kDifferent;
  if (whole.digest == part.digest) return Containment::kContained;
  return whole.compacted > part.revision ? Containment::kUnknown : Containment::kDifferent;
}

}  // namespace etcdpp::recovery
