#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <etcdserverpb/rpc.pb.h>

#include "scraped_metrics.h"

namespace etcdpp::client {
class Client;
}

namespace etcdpp::ctl {

struct PrefixSize {
  std::string prefix;
  std::int64_t bytes = 0;
};

/// What a database holds besides keys and their history.
struct OtherRows {
  std::optional<std::int64_t> leases{};  ///< their number, if it is known
  std::int64_t lease_bytes = 0;
  std::optional<std::int64_t> auth_bytes{};  ///< users and roles, if the member reports them

  std::int64_t bytes() const { return lease_bytes + auth_bytes.value_or(0); }
};

/// What the present keys take. A compaction frees the rest of what a database has in use, except for `other`.
struct KeySizes {
  /// Why not all keys were read. The numbers are lower limits then.
  std::string error{};
  std::int64_t bytes = 0;
  std::int64_t largest_bytes = 0;  ///< of one key with its value
  /// False if each revision since the last compaction has only created keys that are still there.
  bool has_history = true;
  /// What the old values and the deletions take, counted like `bytes`. It is not measured if it is most of the
  /// database, or if that is large.
  std::optional<std::int64_t> history_bytes{};
  std::vector<PrefixSize> prefixes{};  ///< the three largest, in that order
  OtherRows other{};
};

/// Adds up keys by the first two parts of their names. It keeps at most some thousand prefixes, and forgets small ones.
class KeyScale {
 public:
  explicit KeyScale(std::int64_t compact_revision);

  void add(const mvccpb::KeyValue& key);
  /// `revision` is that at which the keys were read.
  KeySizes sizes(std::int64_t revision);

 private:
  const std::int64_t compacted_;
  KeySizes sum_;
  bool overwritten_ = false;
  std::vector<std::int64_t> creations_;  // the revisions after `compacted_`
  std::map<std::string, std::int64_t> outer_, inner_;
};

/// Reads all keys with their values from one member and, if it has little in use, their history. It gives up after
/// `limit`. The other rows come from the member's `metrics`, or else from its list of leases.
KeySizes measure_keys(client::Client& client, const ScrapedMetrics& metrics, std::int64_t in_use_bytes,
                      std::chrono::milliseconds limit);

}  // namespace etcdpp::ctl
