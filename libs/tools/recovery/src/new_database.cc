#include "new_database.h"

#include <etcdpp/backend/fresh_database.h>
#include <etcdpp/base/data_paths.h>
#include <etcdpp/bolt/file_writer.h>

namespace etcdpp::recovery {

namespace {

class OwnDatabase final : public NewDatabase {
 public:
  explicit OwnDatabase(std::unique_ptr<backend::FreshDatabase> fresh) : fresh_(std::move(fresh)) {}

  base::Result<> add(backend::Bucket bucket, base::BytesView key, base::BytesView value) override { return fresh_->add(bucket, key, value); }
  base::Result<> finish(std::uint64_t cluster_id) override {
    fresh_->set_cluster_id(cluster_id);
    return fresh_->finish();
  }

 private:
  std::unique_ptr<backend::FreshDatabase> fresh_;
};

class EtcdDatabase final : public NewDatabase {
 public:
  explicit EtcdDatabase(std::unique_ptr<bolt::FileWriter> file) : file_(std::move(file)) {}

  base::Result<> add(backend::Bucket bucket, base::BytesView key, base::BytesView value) override {
    ETCDPP_TRY(begin_buckets(static_cast<std::size_t>(bucket)));
    return file_->rows().add(key, value);
  }
  base::Result<> finish(std::uint64_t /*cluster_id*/) override {
    ETCDPP_TRY(begin_buckets(backend::kBuckets.size()));
    ETCDPP_TRY(file_->finish());
    return {};
  }

 private:
  /// Begins the first `count` buckets, if they have not begun. Empty ones are needed, too: etcd crashes when it writes to
  /// a missing bucket.
  base::Result<> begin_buckets(std::size_t count) {
    for (; begun_ < count; ++begun_) ETCDPP_TRY(file_->rows().begin_bucket(backend::bucket_name(backend::kBuckets[begun_])));
    return {};
  }

  std::unique_ptr<bolt::FileWriter> file_;
  std::size_t begun_ = 0;
};

}  // namespace

base::Result<std::unique_ptr<NewDatabase>> new_own_database(const backend::Options& options, const std::string& file_to_adopt) {
  ETCDPP_ASSIGN(auto fresh, backend::FreshDatabase::adopt(options, file_to_adopt));
  return std::make_unique<OwnDatabase>(std::move(fresh));
}

base::Result<std::unique_ptr<NewDatabase>> new_etcd_database(base::Env& env, const std::string& data_dir) {
  ETCDPP_ASSIGN(auto file, bolt::FileWriter::create(env, base::DataPaths(data_dir).etcd_database()));
  return std::make_unique<EtcdDatabase>(std::move(file));
}

}  // namespace etcdpp::recovery
