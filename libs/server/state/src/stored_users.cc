#include <etcdpp/state/stored_users.h>

#include <utility>

#include <etcdpp/auth/rows.h>
#include <etcdpp/base/bytes.h>

namespace etcdpp::server {

namespace {

backend::Bucket bucket_of(auth::Table table) {
  if (table == auth::Table::kSettings) return backend::Bucket::kAuth;
  return table == auth::Table::kUsers ? backend::Bucket::kAuthUsers : backend::Bucket::kAuthRoles;
}

}  // namespace

base::Result<> StoredUsers::load(base::Logger& logger) {
  auth::StateLoader loader;
  for (const auth::Table table : {auth::Table::kSettings, auth::Table::kRoles, auth::Table::kUsers}) {
    const auto add = [&](base::BytesView key, base::BytesView value) -> base::Result<> {
      if (!loader.add(table, key, value))
        logger.error("a row about users or roles cannot be decoded, and counts as absent; replace this member",
                     {{"bucket", backend::bucket_name(bucket_of(table))}, {"key", base::printable(key)}});
      return {};
    };
    ETCDPP_TRY(backend_.scan_bucket(bucket_of(table), add));
  }
  use(std::move(loader).finish());
  // As in etcd, no entry writes the first revision. It is committed with the first entry, even if the first run of the
  // member ended before that.
  if (backend_.opened().consistent_index == 0) write(auth::revision_row(state_->revision()));
  return {};
}

void StoredUsers::apply(const auth::Change& change) {
  for (const auth::Row& row : change.rows) write(row);
  if (change.next) use(change.next);
}

void StoredUsers::write(const auth::Row& row) {
  if (row.value) {
    backend_.buffer().put(bucket_of(row.table), row.key, *row.value);
  } else {
    backend_.buffer().erase(bucket_of(row.table), row.key);
  }
}

void StoredUsers::use(std::shared_ptr<const auth::State> state) {
  state_ = std::move(state);
  store_.attach(state_);
}

}  // namespace etcdpp::server
