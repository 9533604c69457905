#include "member_load.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string>

namespace etcdpp::ctl {
namespace {

/// `name{a="b",c="d"} 12.5`
struct MetricSample {
  std::string_view name;
  std::string_view labels;
  double value = 0;

  bool has(std::string_view label) const { return labels.find(label) != std::string_view::npos; }
  /// The value of the label `type`.
  std::string type() const {
    constexpr std::string_view kBefore = "type=\"";
    if (!has(kBefore)) return {};
    const std::string_view rest = labels.substr(labels.find(kBefore) + kBefore.size());
    return std::string(rest.substr(0, rest.find('"')));
  }
};

MetricSample read_sample(std::string_view line) {
  const std::size_t name = std::min(line.find('{'), line.find(' '));
  const std::size_t space = line.rfind(' ');
  if (line.starts_with('#') || name == std::string_view::npos || space < name) return {};
  return {.name = line.substr(0, name), .labels = line.substr(name, space - name), .value = std::strtod(std::string(line.substr(space + 1)).c_str(), nullptr)};
}

/// The codes of failures for which the server is responsible.
bool is_failure(const MetricSample& sample) {
  constexpr std::array kCodes{"Unknown", "FailedPrecondition", "ResourceExhausted", "Internal", "Unavailable", "DataLoss", "DeadlineExceeded"};
  return std::ranges::any_of(kCodes, [&](const char* code) { return sample.has("grpc_code=\"" + std::string(code) + '"'); });
}

}  // namespace

MemberLoad read_load(std::string_view metrics) {
  MemberLoad load;
  std::optional<double> timed, fast;
  while (!metrics.empty()) {
    const std::string_view line = metrics.substr(0, metrics.find('\n'));
    metrics.remove_prefix(std::min(metrics.size(), line.size() + 1));
    const MetricSample sample = read_sample(line);
    if (sample.name == "grpc_server_handled_total" && sample.has("grpc_type=\"unary\"")) {
      load.requests += sample.value;
      if (is_failure(sample)) load.failed += sample.value;
    } else if (sample.name == "etcd_server_request_duration_seconds_count") {
      timed = timed.value_or(0) + sample.value;
      load.kinds[sample.type()].count += sample.value;
    } else if (sample.name == "etcd_server_request_duration_seconds_sum") {
      load.kinds[sample.type()].seconds += sample.value;
    } else if (sample.name == "etcd_server_request_duration_seconds_bucket" && sample.has("le=\"0.128\"")) {
      fast = fast.value_or(0) + sample.value;
    } else if (sample.name == "etcd_disk_wal_fsync_duration_seconds_count") {
      load.syncs = sample.value;
    } else if (sample.name == "etcd_disk_wal_fsync_duration_seconds_sum") {
      load.sync_seconds = sample.value;
    }
  }
  if (timed && fast) load.slow = *timed - *fast;
  return load;
}

}  // namespace etcdpp::ctl
