#include <etcdpp/exchange/import.h>

#include <cstdint>

#include <etcdpp/exchange/errc.h>

namespace etcdpp::exchange {

using backend::Bucket;

base::Result<std::unique_ptr<Import>> Import::open(base::Env& env, const std::string& path) {
  ETCDPP_ASSIGN(auto reader, bolt::Reader::open(env, path));
  std::unique_ptr<Import> out(new Import(std::move(reader)));
  ETCDPP_TRY(out->read_facts());
  return out;
}

base::Result<> Import::read_facts() {
  RowCheck check(reader_->path());
  const auto scan = [&](Bucket bucket, bool all) {
    return reader_->scan(backend::bucket_name(bucket), {}, [&](base::BytesView key, base::BytesView value) -> base::Result<> {
      ETCDPP_TRY(check.add(bucket, key, value));
      if (!all) return base::Error(Errc::kInUse);
      return {};
    });
  };
  for (const Bucket bucket : {Bucket::kMeta, Bucket::kCluster, Bucket::kAuth, Bucket::kMembers}) ETCDPP_TRY(scan(bucket, true));
  // A single row is enough. copy_to() checks all of them.
  const auto first = scan(Bucket::kKey, false);
  facts_ = check.facts();
  if (!first && !facts_.has_keys) return base::Error(first.error());
  ETCDPP_ASSIGN(const auto buckets, reader_->buckets());
  for (const bolt::Bucket& bucket : buckets)
    if (!backend::bucket_named(bucket.name)) facts_.foreign_buckets.push_back(bucket.name);
  return {};
}

base::Result<> Import::copy_to(backend::FreshDatabase& fresh, const Progress& progress) {
  return copy_to([&fresh](Bucket bucket, base::BytesView key, base::BytesView value) { return fresh.add(bucket, key, value); }, progress);
}

base::Result<> Import::copy_to(const RowSink& sink, const Progress& progress) {
  constexpr std::uint64_t kTellEach = 1u << 20;
  const std::uint64_t total = reader_->meta().pages * reader_->meta().page_size;
  std::uint64_t read = 0, told = 0;
  RowCheck check(reader_->path());
  for (const Bucket bucket : backend::kBuckets) {
    const auto copy = [&](base::BytesView key, base::BytesView value) -> base::Result<> {
      ETCDPP_TRY(check.add(bucket, key, value));
      rows_ = check.rows();
      read += key.size() + value.size();
      if (progress && read - told >= kTellEach) progress(told = read, total);
      return sink(bucket, key, value);
    };
    ETCDPP_TRY(reader_->scan(backend::bucket_name(bucket), {}, copy));
  }
  ETCDPP_ASSIGN(const bool in_place, reader_->in_place());
  if (!in_place) return base::Error(Errc::kInUse, reader_->path());
  return {};
}

}  // namespace etcdpp::exchange
