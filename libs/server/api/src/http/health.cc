#include "health.h"

#include <algorithm>
#include <array>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include <etcdpp/mvcc/range_reader.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

constexpr unsigned kUnavailable = 503;

/// What the checks look at. The handlers of the server own it.
struct HealthSources {
  const Basics basics;
  const Cluster cluster;
  const Storage storage;
};

/// The reason why a local read is impossible. It is empty if it is possible.
std::string read_failure(const HealthSources& from) {
  const auto reader = mvcc::RangeReader::open(from.storage.views());
  return reader ? std::string() : reader.error().message();
}

/// The reason why no write can be stored now, or empty. In etcd, a hung disk also blocks linearizable reads, and the probes
/// rely on that. Here such reads continue, so the probes must ask. Liveness probes do not, because a restart would not help.
std::string write_failure(const HealthSources& from) {
  const auto rounded = [](base::Duration wait) { return config::go_duration(std::chrono::floor<std::chrono::seconds>(wait)); };
  if (const base::Duration wait = from.storage.pending_wal_write(); wait >= MemberState::kLateCommit)
    return "etcdpp: a WAL write has been waiting for the disk for " + rounded(wait);
  if (const base::Duration wait = from.cluster.state().quorum_wait; wait >= MemberState::kLateCommit)
    return "etcdpp: writes have been waiting for a quorum to store them for " + rounded(wait);
  return {};
}

/// Runs `then` in the exchange's thread, with the reason why a linearizable read failed. The reason is empty if it
/// succeeded.
void read_linearizable(const HealthSources& from, net::Executor& home, std::move_only_function<void(std::string failure)> then) {
  if (from.cluster.state().refilling) return then(make_error_code(Errc::kRefilling).message());
  if (std::string failure = write_failure(from); !failure.empty()) return then(std::move(failure));
  from.cluster.read_indexer().request(
      [&from, then = std::move(then)](base::Result<> confirmed) mutable {
        then(confirmed ? read_failure(from) : confirmed.error().message());
      },
      home, from.basics.clock.now() + from.basics.config.request_timeout());
}

// The following functions implement /health.

void answer_health(const HealthSources& from, net::HttpExchange& exchange, const std::string& reason) {
  const bool healthy = reason.empty();
  (healthy ? from.basics.metrics.health_successes : from.basics.metrics.health_failures).add();
  const std::string document = fmt::format(R"({{"health":"{}","reason":"{}"}})", healthy ? "true" : "false", reason);
  if (healthy) return exchange.respond({200, {{"Content-Type", "text/plain; charset=utf-8"}}, document, {}});
  from.basics.logger.warn("/health error", {{"output", document}, {"status-code", kUnavailable}});
  exchange.respond(net::HttpResponse::text(kUnavailable, document + "\n"));
}

void health(const HealthSources& from, net::HttpExchangePtr exchange) {
  const net::HttpRequest& request = exchange->request();
  if (request.method != "GET") {
    from.basics.logger.warn("/health error", {{"status-code", 405}});
    return exchange->respond(net::method_not_allowed());
  }
  const auto excluded = request.query_values("exclude");
  const auto serializable = request.query_values("serializable");
  const bool local = !serializable.empty() && serializable.front() == "true";
  if (from.cluster.state().diverged) return answer_health(from, *exchange, make_error_code(Errc::kDiverged).message());
  // A probe that would restart the member asks for a local read.
  if (from.cluster.state().refilling && !local) return answer_health(from, *exchange, make_error_code(Errc::kRefilling).message());
  // As with the alarm, a probe that would restart the member can leave this out.
  const DiskStatus room = from.cluster.state().disk;
  if (!room.files_deleted && (!room.ready() || room.refuses_puts) && std::ranges::find(excluded, alarm_name(AlarmKind::kNoSpace)) == excluded.end())
    return answer_health(from, *exchange, room.own == DiskSpace::kEnough ? "NOSPACE: the disks of other members are full" : "NOSPACE: the disk of this member is full");
  if (room.files_deleted && !local) return answer_health(from, *exchange, make_error_code(Errc::kFilesDeleted).message());
  const auto facts = from.cluster.facts();
  for (const Alarm& alarm : facts->alarms.active()) {
    if (std::ranges::find(excluded, alarm_name(alarm.kind)) != excluded.end()) continue;
    from.basics.logger.warn("serving /health false due to an alarm",
                            {{"alarm", fmt::format("memberID:{} alarm:{}", alarm.member_id, alarm_name(alarm.kind))}});
    return answer_health(from, *exchange, fmt::format("ALARM {}", alarm_name(alarm.kind)));
  }
  const auto finish = [&from](net::HttpExchange& to, const std::string& failure) {
    if (!failure.empty()) from.basics.logger.warn("serving /health false; Range fails", {{"error", failure}});
    answer_health(from, to, failure.empty() ? std::string() : "RANGE ERROR:" + failure);
  };
  if (local) return finish(*exchange, read_failure(from));
  if (!from.cluster.state().expects_leader(from.basics.clock.now())) {
    from.basics.logger.warn("serving /health false; no leader");
    return answer_health(from, *exchange, "RAFT NO LEADER");
  }
  if (room.own == DiskSpace::kEnough && base::Duration(from.cluster.state().uncommitted_for.load()) >= MemberState::kLateCommit)
    return answer_health(from, *exchange, "etcdpp: a database commit is waiting for the disk");
  net::Executor& home = exchange->executor();
  read_linearizable(from, home, [finish, exchange = std::move(exchange)](const std::string& failure) { finish(*exchange, failure); });
}

// The following functions implement /livez and /readyz.

constexpr std::string_view kLinearizableRead = "linearizable_read";
constexpr std::string_view kDatabaseCommit = "database_commit";
constexpr std::string_view kDiskSpace = "disk_space";
constexpr std::array<std::string_view, 1> kLivez{"serializable_read"};
constexpr std::array<std::string_view, 6> kReadyz{"data_corruption", "serializable_read", kLinearizableRead, "non_learner",
                                                  kDatabaseCommit, kDiskSpace};

/// Runs a check that has an immediate result. The result is empty for success.
std::string failure_of(std::string_view check, const HealthSources& from) {
  if (check == "data_corruption" && from.cluster.state().diverged) return make_error_code(Errc::kDiverged).message();
  if (check == "data_corruption") return from.cluster.facts()->alarms.any(AlarmKind::kCorrupt) ? "alarm activated: CORRUPT" : "";
  if (check == "serializable_read") return read_failure(from);
  if (check == "non_learner") return from.cluster.state().learner.load(std::memory_order_relaxed) ? "not supported for learner" : "";
  if (check == kDiskSpace) return from.cluster.state().disk.load().ready() ? "" : from.cluster.disk_problem();
  const base::Duration waiting = base::Duration(from.cluster.state().uncommitted_for.load(std::memory_order_relaxed));
  if (waiting < MemberState::kLateCommit) return {};
  return fmt::format("changes have been waiting for their commit to {} for {}", from.storage.database()->path(), config::go_duration(waiting));
}

/// The results for one request, in the order of the checks.
struct Report {
  std::string_view type;
  std::string text;
  bool failed = false;

  void add(const HealthSources& from, std::string_view check, const std::string& failure) {
    if ((check == kDatabaseCommit || check == kDiskSpace) && failure.empty()) return;
    from.basics.metrics.health_checks.count(type, check, failure.empty());
    failed |= !failure.empty();
    text += failure.empty() ? fmt::format("[+]{} ok\n", check) : fmt::format("[-]{} failed: {}\n", check, failure);
  }

  void answer(const HealthSources& from, net::HttpExchange& exchange) {
    const net::HttpRequest& request = exchange.request();
    if (failed) {
      from.basics.logger.error("Health check error", {{"path", request.path}, {"reason", text}, {"status-code", kUnavailable}});
      return exchange.respond(net::HttpResponse::text(kUnavailable, text + "\n"));
    }
    exchange.respond(net::HttpResponse::text(200, request.query_values("verbose").empty() ? "ok\n" : text + "ok\n"));
  }
};

void run_checks(const HealthSources& from, net::HttpExchangePtr exchange, std::string_view type, std::span<const std::string_view> checks) {
  Report report{type, {}, false};
  for (std::size_t i = 0; i < checks.size(); ++i) {
    if (checks[i] != kLinearizableRead) {
      report.add(from, checks[i], failure_of(checks[i], from));
      continue;
    }
    std::vector<std::string_view> rest(checks.begin() + static_cast<std::ptrdiff_t>(i) + 1, checks.end());
    net::Executor& home = exchange->executor();
    return read_linearizable(from, home,
                             [&from, exchange = std::move(exchange), report = std::move(report),
                              rest = std::move(rest)](const std::string& failure) mutable {
                               report.add(from, kLinearizableRead, failure);
                               for (const std::string_view check : rest) report.add(from, check, failure_of(check, from));
                               report.answer(from, *exchange);
                             });
  }
  report.answer(from, *exchange);
}

bool allowed(const HealthSources& from, net::HttpExchange& exchange) {
  const net::HttpRequest& request = exchange.request();
  if (request.method == "GET") return true;
  from.basics.logger.warn("Health request error", {{"path", request.path}, {"status-code", 405}});
  exchange.respond(net::method_not_allowed());
  return false;
}

/// Runs all checks of a path except those that the query excludes. Unknown names in the query are only logged.
void run_all(const HealthSources& from, net::HttpExchangePtr exchange, std::string_view type, std::span<const std::string_view> checks) {
  if (!allowed(from, *exchange)) return;
  std::vector<std::string> excluded = exchange->request().query_values("exclude");
  std::erase(excluded, "");
  std::vector<std::string_view> run;
  for (const std::string_view check : checks)
    if (std::erase(excluded, check) == 0) run.push_back(check);
  if (!excluded.empty()) {
    std::ranges::sort(excluded);
    excluded.erase(std::ranges::unique(excluded).begin(), excluded.end());
    std::string names;
    for (const std::string& name : excluded) names += fmt::format("{}\"{}\"", names.empty() ? "" : ",", name);
    from.basics.logger.warn("some health checks cannot be excluded", {{"missing-health-checks", names}});
  }
  run_checks(from, std::move(exchange), type, run);
}

template <std::size_t N>
void add_checks(net::HttpServer& server, const std::shared_ptr<const HealthSources>& from, std::string_view type,
                const std::array<std::string_view, N>& checks) {
  const std::string root = "/" + std::string(type);
  server.handle(root, [from, type, &checks](net::HttpExchangePtr exchange) { run_all(*from, std::move(exchange), type, checks); });
  for (const std::string_view& check : checks)
    server.handle(root + "/" + std::string(check), [from, type, &check](net::HttpExchangePtr exchange) {
      if (allowed(*from, *exchange)) run_checks(*from, std::move(exchange), type, std::span(&check, 1));
    });
}

}  // namespace

void add_health_endpoints(net::HttpServer& server, const Basics& basics, const Cluster& cluster, const Storage& storage) {
  const auto from = std::make_shared<const HealthSources>(basics, cluster, storage);
  server.handle("/health", [from](net::HttpExchangePtr exchange) { health(*from, std::move(exchange)); });
  add_checks(server, from, "livez", kLivez);
  add_checks(server, from, "readyz", kReadyz);
}

}  // namespace etcdpp::server
