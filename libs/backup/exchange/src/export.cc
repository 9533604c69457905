#include <etcdpp/exchange/export.h>

#include <algorithm>
#include <utility>

#include <etcdpp/mvcc/compaction.h>

namespace etcdpp::exchange {

base::Result<> write_buckets(const BucketScan& scan, bolt::Writer& writer) {
  for (const backend::Bucket bucket : backend::kBuckets) {
    ETCDPP_TRY(writer.begin_bucket(backend::bucket_name(bucket)));
    ETCDPP_TRY(scan(bucket, [&](base::BytesView key, base::BytesView value) { return writer.add(key, value); }));
  }
  return {};
}

base::Result<std::unique_ptr<Export>> Export::begin(std::shared_ptr<const backend::Database> database) {
  ETCDPP_ASSIGN(auto transaction, database->begin_read());
  std::unique_ptr<Export> out(new Export(std::move(database), std::move(transaction)));
  ETCDPP_ASSIGN(out->consistent_index_, out->transaction_.consistent_index());
  ETCDPP_ASSIGN(const auto version, out->transaction_.get(backend::Bucket::kMeta, backend::meta_key::kStorageVersion));
  if (version) out->storage_version_ = *version;
  ETCDPP_ASSIGN(const auto term, out->transaction_.get(backend::Bucket::kMeta, backend::meta_key::kTerm));
  if (term && term->size() == sizeof(std::uint64_t)) out->term_ = base::get_be64(term->data());
  return out;
}

BucketScan Export::paced(backend::RowCursor::Check check, const Pace& pace) const {
  return [this, check, &pace, read = std::size_t{0}](backend::Bucket bucket, const backend::RowVisitor& visit) mutable -> base::Result<> {
    const auto counted = [&](base::BytesView key, base::BytesView value) -> base::Result<> {
      read += key.size() + value.size();
      if (read >= kPaceBytes) ETCDPP_TRY(pace(std::exchange(read, 0)));
      return visit(key, value);
    };
    if (bucket != backend::Bucket::kKey) return transaction_.scan_bucket(bucket, counted);
    backend::RowCursor cursor(transaction_, check);
    auto there = cursor.seek({});
    std::uint64_t checksums = 0;
    for (; there && *there; there = cursor.next()) {
      checksums += cursor.checksum();
      ETCDPP_TRY(counted(cursor.key(), cursor.value()));
    }
    ETCDPP_TRY(there);
    return transaction_.check_nothing_is_missing(checksums);
  };
}

base::Result<std::uint64_t> Export::measure(const Pace& pace) {
  bolt::Writer sizing = bolt::Writer::sizing();
  // This pass needs only sizes. Damage to a row is noticed when it is written.
  const BucketScan rows = paced(backend::RowCursor::Check::kPlaces, pace);
  const auto noting_revision = [&](backend::Bucket bucket, const backend::RowVisitor& visit) {
    return rows(bucket, [&](base::BytesView key, base::BytesView value) {
      // A compaction may have deleted the rows of the last revision.
      const bool is_mark = bucket == backend::Bucket::kMeta && key == mvcc::kScheduledCompactRevKey;
      if (is_mark || bucket == backend::Bucket::kKey)
        if (const auto at = mvcc::decode_row_key(is_mark ? value : key)) revision_ = std::max(revision_, at->revision.main);
      return visit(key, value);
    });
  };
  ETCDPP_TRY(write_buckets(noting_revision, sizing));
  ETCDPP_ASSIGN(plan_, sizing.finish());
  return plan_.bytes();
}

base::Result<bolt::Sha256::Digest> Export::write(const bolt::Writer::Sink& sink, const Pace& pace) {
  bolt::Sha256 sha;
  bolt::Writer writer = bolt::Writer::streaming(plan_, [&](base::BytesView bytes) {
    sha.add(bytes);
    return sink(bytes);
  });
  ETCDPP_TRY(write_buckets(paced(backend::RowCursor::Check::kRows, pace), writer));
  ETCDPP_TRY(writer.finish());
  return sha.digest();
}

base::Result<> Export::write_rows(const RowStreamEncoder::Sink& sink, const Pace& pace) {
  RowStreamEncoder encoder(sink);
  const BucketScan scan = paced(backend::RowCursor::Check::kRows, pace);
  for (const backend::Bucket bucket : backend::kBuckets)
    ETCDPP_TRY(scan(bucket, [&](base::BytesView key, base::BytesView value) { return encoder.add(bucket, key, value); }));
  return encoder.finish();
}

}  // namespace etcdpp::exchange
