#include <etcdpp/state/replay/v2_probes.h>

#include <fmt/format.h>

namespace etcdpp::server {

std::string V2Probes::warning() const {
  if (stored != 0)
    return fmt::format(
        "The database comes from etcdpp 0.3.0 or older, which took {} health probes of etcd's v2 API for writes. Its "
        "revisions are higher than etcd's, and transactions that compare a revision may have had another result. "
        "Prefer a snapshot of etcd if you have one.",
        stored);
  if (skipped != 0)
    return fmt::format(
        "The WAL has {} health probes of etcd's v2 API, which change nothing. etcdpp 0.3.0 and older took each for a "
        "write, so the revisions that they have served or archived are up to that much higher than the ones here.",
        skipped);
  return {};
}

std::int64_t count_stored_v2_probes(const mvcc::Store& store) {
  const auto empty_key = store.applied_index().get("", store.revision());
  return empty_key ? empty_key->version : 0;
}

}  // namespace etcdpp::server
