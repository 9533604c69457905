#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/net/grpc_call.h>
#include <etcdpp/net/status.h>

namespace etcdpp::tracing {

/// Makes a span of each sampled gRPC call, and sends the spans to a collector of OpenTelemetry (OTLP over gRPC).
///
/// A call with the header `traceparent` continues the trace of its client, and is sampled if the client has sampled it.
/// Other calls are sampled at random.
///
/// No call waits for the collector: a thread of the tracer sends the spans, every second, or as soon as kBatch are
/// waiting. If kMostWaiting are waiting, further ones are dropped. A batch that the collector does not take is tried
/// three times. A warning tells of lost spans, at most once a minute.
///
/// Threads: record() in the thread of the call. Ownership: clock and logger must outlive the tracer.
class Tracer {
 public:
  static constexpr std::size_t kBatch = 512;
  static constexpr std::size_t kMostWaiting = 4096;

  struct Options {
    std::string address;  ///< of the collector: "host:port" or "unix://path"
    std::string service_name;
    std::string instance_id;  ///< may be empty
    std::uint32_t samples_per_million = 0;
  };

  Tracer(const Options& options, const base::Clock& clock, base::Logger& logger);
  /// Sends what is waiting, but takes at most a second for it.
  ~Tracer();
  Tracer(const Tracer&) = delete;
  Tracer& operator=(const Tracer&) = delete;

  /// Call this when a call has ended.
  void record(const net::GrpcCall& call, const net::Status& status);

 private:
  class Exporter;
  const base::Clock& clock_;
  const std::uint32_t samples_per_million_;
  std::unique_ptr<Exporter> exporter_;
};

}  // namespace etcdpp::tracing
