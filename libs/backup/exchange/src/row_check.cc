#include <etcdpp/exchange/row_check.h>

#include <etcdpp/exchange/errc.h>
#include <etcdpp/mvcc/compaction.h>
#include <etcdpp/mvcc/key_value.h>

namespace etcdpp::exchange {

using backend::Bucket;

base::Error RowCheck::bad_row(Bucket bucket, base::BytesView key, const std::string& why) const {
  return base::Error(Errc::kBadRow, origin_ + ": bucket " + std::string(backend::bucket_name(bucket)) + ", row " + base::hex(key) + ": " + why);
}

base::Result<> RowCheck::add(Bucket bucket, base::BytesView key, base::BytesView value) {
  ++rows_;
  switch (bucket) {
    case Bucket::kKey: return add_key_row(key, value);
    case Bucket::kMeta: return add_meta_row(key, value);
    case Bucket::kCluster:
      if (key == "clusterVersion") facts_.cluster_version = value;
      // The text is etcd's compact JSON: {"target-version":"3.6.0","enabled":true}
      if (key == "downgrade") facts_.downgrading = value.find("\"enabled\":true") != base::BytesView::npos;
      return {};
    case Bucket::kAuth:
      if (key == "authEnabled") facts_.auth_enabled = value == base::BytesView("\x01", 1);
      return {};
    case Bucket::kMembers:
      facts_.members.emplace_back(key);
      if (value.contains("\"isLearner\":true")) facts_.learners.emplace_back(key);
      return {};
    default: return {};
  }
}

// Checks the row as the store does when it is restored.
base::Result<> RowCheck::add_key_row(base::BytesView key, base::BytesView value) {
  facts_.has_keys = true;
  const auto row = mvcc::decode_row_key(key);
  if (!row) return bad_row(Bucket::kKey, key, row.error().message());
  if (!(last_ < row->revision)) return bad_row(Bucket::kKey, key, "its revision is not above the one before it");
  if (row->revision.sub > UINT32_MAX) return bad_row(Bucket::kKey, key, "a transaction of more than 2^32 changes");
  last_ = row->revision;
  if (value.size() > INT32_MAX) return bad_row(Bucket::kKey, key, "longer than 2 GiB");
  const auto kv = mvcc::decode_key_value(value);
  if (!kv) return bad_row(Bucket::kKey, key, kv.error().message());
  return {};
}

base::Result<> RowCheck::add_meta_row(base::BytesView key, base::BytesView value) {
  const auto read_number = [&](std::uint64_t& number) -> base::Result<> {
    if (value.size() != sizeof number) return bad_row(Bucket::kMeta, key, "has not 8 bytes");
    number = base::get_be64(value.data());
    return {};
  };
  if (key == backend::meta_key::kConsistentIndex) return read_number(facts_.consistent_index);
  if (key == backend::meta_key::kTerm) return read_number(facts_.term);
  if (key == backend::meta_key::kStorageVersion) facts_.storage_version = value;
  if ((key == mvcc::kScheduledCompactRevKey || key == mvcc::kFinishedCompactRevKey) && !mvcc::decode_row_key(value))
    return bad_row(Bucket::kMeta, key, "is no revision");
  return {};
}

}  // namespace etcdpp::exchange
