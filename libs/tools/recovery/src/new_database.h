#pragma once

#include <memory>
#include <string>

#include <etcdpp/backend/backend.h>
#include <etcdpp/backend/bucket.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::recovery {

/// The database of a new member, which is filled once. Its file gets its name when finish() returns, and is durable then.
/// The rows come in the order of backend::kBuckets and of their keys.
class NewDatabase {
 public:
  virtual ~NewDatabase() = default;
  virtual base::Result<> add(backend::Bucket bucket, base::BytesView key, base::BytesView value) = 0;
  virtual base::Result<> finish(std::uint64_t cluster_id) = 0;
};

/// A database of etcdpp, `member/etcdpp/data.lmdb`.
base::Result<std::unique_ptr<NewDatabase>> new_own_database(const backend::Options& options, const std::string& file_to_adopt = "");
/// A database of etcd, `member/snap/db`.
base::Result<std::unique_ptr<NewDatabase>> new_etcd_database(base::Env& env, const std::string& data_dir);

}  // namespace etcdpp::recovery
