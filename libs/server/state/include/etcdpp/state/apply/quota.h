#pragma once

#include <atomic>
#include <cstdint>

#include <etcdpp/base/logger.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// The number of bytes that a request may add to the database, by etcd's estimate. Requests with 0 are never refused
/// for lack of space.
inline std::uint64_t quota_cost(const etcdserverpb::PutRequest& put) { return 256 + put.key().size() + put.value().size(); }
inline std::uint64_t quota_cost(const etcdserverpb::LeaseGrantRequest&) { return 64; }
/// The larger estimate of the two branches, including nested transactions.
std::uint64_t quota_cost(const etcdserverpb::TxnRequest& txn);

/// The limit for the size of the database.
class Quota {
 public:
  /// 0 means no limit. There is none either while `waived` is true.
  explicit Quota(std::uint64_t limit_bytes, const std::atomic<bool>* waived = nullptr) : limit_(limit_bytes), waived_(waived) {}
  bool available(std::uint64_t live_bytes, std::uint64_t cost) const {
    return limit_ == 0 || cost == 0 || live_bytes + cost < limit_ || (waived_ != nullptr && *waived_);
  }
  /// 0 means no limit.
  std::uint64_t limit_bytes() const { return limit_; }

 private:
  std::uint64_t limit_;
  const std::atomic<bool>* waived_;
};

/// Logs the current quota, in etcd's words. `configured` is the value of --quota-backend-bytes.
void log_quota(base::Logger& logger, std::int64_t configured, const Quota& quota);

}  // namespace etcdpp::server
