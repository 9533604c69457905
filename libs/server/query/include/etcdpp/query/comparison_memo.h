#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/guarded.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// Remembers the results of comparisons over many keys at some revision. Such a result remains a fact about that
/// revision. So apply, which must decide the comparison at its own revision, only has to look at keys that have changed
/// since. The service computes the results in the `reader` thread before it proposes a transaction. Without them, apply
/// comes to the same decision, but takes longer.
///
/// Threads: any. Limit: kMostBytes of comparisons. The oldest ones are dropped first.
class ComparisonMemo {
 public:
  struct Fact {
    std::int64_t revision = 0;
    std::optional<base::Bytes> fails_for = std::nullopt;  ///< A key for which it was false, if there is one.
  };

  void note(const etcdserverpb::Compare& compare, Fact fact);
  std::optional<Fact> find(const etcdserverpb::Compare& compare) const;

 private:
  static constexpr std::size_t kMostBytes = 4u << 20;

  mutable std::mutex mutex_;
  std::unordered_map<std::string, Fact> facts_ ETCDPP_GUARDED_BY(mutex_);  // indexed by the encoded comparison
  std::deque<std::string> order_ ETCDPP_GUARDED_BY(mutex_);
  std::size_t bytes_ ETCDPP_GUARDED_BY(mutex_) = 0;
};

}  // namespace etcdpp::server
