#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/metrics/counter.h>
#include <etcdpp/metrics/families.h>

namespace etcdpp::server {

/// Counts calls by the API version that the client sends, for etcd_server_client_requests_total.
///
/// Threads: any. Limit: at most kVersions different versions. All others count as "other", so that clients cannot fill
/// the memory or a monitoring system with labels.
class ClientVersions {
 public:
  /// `version` is empty if the client did not send one.
  void count(std::string_view version, bool stream);
  void collect(Families& families) const;

 private:
  static constexpr std::size_t kVersions = 32;
  static constexpr std::size_t kMaxLength = 64;
  struct Version {
    std::string name;
    Counter unary, stream;
  };
  Version& find(std::string_view name);

  std::mutex adding_;  // guards changes of versions_
  std::array<std::unique_ptr<Version>, kVersions + 1> versions_;  // each element is written before known_ grows
  std::atomic<std::size_t> known_{0};
};

}  // namespace etcdpp::server
