#pragma once

#include <functional>
#include <string>
#include <vector>

#include <etcdpp/api/call/client_versions.h>
#include <etcdpp/api/call/grpc_metrics.h>
#include <etcdpp/audit/log.h>
#include <etcdpp/member/ports/basics.h>
#include <etcdpp/member/ports/cluster.h>
#include <etcdpp/member/ports/storage.h>
#include <etcdpp/metrics/families.h>

namespace etcdpp::server {

class PeerNetwork;
class WatchService;
struct MemberTls;

/// The response to GET /metrics: all counters, and the numbers that are computed now, with etcd's names.
///
/// Threads: any, but not an I/O thread, because it takes some milliseconds.
class MetricsPage {
 public:
  MetricsPage(const Basics& basics, const Cluster& cluster, const Storage& storage, const WatchService& watch, const GrpcMetrics& grpc,
              const ClientVersions& versions, const PeerNetwork& network, const MemberTls& tls, const audit::Log* audit_log)
      : basics_(basics), cluster_(cluster), storage_(storage), watch_(watch), grpc_(grpc), versions_(versions), network_(network), tls_(tls), audit_log_(audit_log) {}

  /// Adds the families of a part that only the owner knows. Call it before the page is served.
  void add(std::function<void(Families&)> collect) { others_.push_back(std::move(collect)); }
  std::string text() const;

 private:
  void collect_server(Families& families) const;
  void collect_disk(Families& families) const;
  void collect_store(Families& families) const;
  void collect_leases(Families& families) const;
  void collect_process(Families& families) const;

  const Basics basics_;
  const Cluster cluster_;
  const Storage storage_;
  const WatchService& watch_;
  const GrpcMetrics& grpc_;
  const ClientVersions& versions_;
  const PeerNetwork& network_;
  const MemberTls& tls_;
  const audit::Log* const audit_log_;  // null if there is none
  std::vector<std::function<void(Families&)>> others_;
};

}  // namespace etcdpp::server
