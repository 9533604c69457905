#include "database_position.h"

#include <etcdpp/backend/bucket.h>
#include <etcdpp/backend/database_file.h>
#include <etcdpp/base/bytes.h>

namespace etcdpp::server {

base::Result<DatabasePosition> read_database_position(base::Env& env, const std::string& data_dir) {
  DatabasePosition position;
  const std::string path = backend::database_path(data_dir);
  if (!env.exists(path)) return position;
  ETCDPP_ASSIGN(const auto file, backend::DatabaseFile::open(env, path));
  ETCDPP_TRY(file->scan_bucket(backend::Bucket::kMeta, [&](const backend::DatabaseFile::FileRow& row) -> base::Result<> {
    if (!row.intact || row.value.size() != 8) return {};
    if (row.key == backend::meta_key::kConsistentIndex) position.index = base::get_be64(row.value.data());
    if (row.key == backend::meta_key::kTerm) position.term = base::get_be64(row.value.data());
    return {};
  }));
  return position;
}

}  // namespace etcdpp::server
