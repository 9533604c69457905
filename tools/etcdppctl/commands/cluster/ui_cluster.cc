#include "ui_cluster.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <sstream>
#include <string>
#include <utility>

#include "cli/kv_requests.h"
#include "output/printer.h"
#include "probes/past_changes.h"
#include "probes/snapshot_download.h"
#include "session/cluster_survey.h"
#include "session/sampler.h"

namespace etcdpp::ctl {
namespace {

const client::CallOptions kDuringClick{.timeout = std::chrono::seconds(2)};
constexpr Sampler::Options kConsoleSampling{.clients = 20, .prefixes = 10, .window = std::chrono::seconds(10)};

base::Error page_error(std::string message) {
  return {std::error_code(), std::move(message)};
}

base::Error page_error(const base::Error& error) {
  if (error.code == client::StatusCode::kDeadlineExceeded) return page_error("no member answers in time");
  const bool denied = error.code == client::StatusCode::kPermissionDenied;
  return page_error(client::description(error) + (denied ? "; name keys that this user may read with --prefix" : ""));
}

std::string printed_json(const std::function<Outcome<>(Printer&)>& print) {
  std::ostringstream out;
  static_cast<void>(print(*make_json_printer({.out = out, .err = out})));
  return std::move(out).str();
}

std::string first_key_with(base::BytesView prefix) {
  return prefix.empty() ? std::string(1, '\0') : std::string(prefix);
}

class SessionCluster final : public console::LiveCluster {
 public:
  SessionCluster(Session& session, client::Client& client)
      : client_(client), how_(session.short_call()), sampler_(session, kConsoleSampling), survey_(session) {}

  base::Result<Reading> read() override {
    auto now = sampler_.take();
    if (!now) return page_error(now.error().message);
    TopReading top = compare_samples(before_.value_or(*now), *now);
    top.notes = now->notes;  // without the problems, which the status has
    before_ = *std::move(now);
    return Reading{printed_json([&](Printer& printer) { return printer.cluster(before_->cluster); }),
                   printed_json([&](Printer& printer) { return printer.top(top); })};
  }

  base::Result<std::string> examine() override {
    const auto report = survey_.examine(how_);
    if (!report) return page_error(report.error().message);
    return printed_json([&](Printer& printer) { return printer.cluster(*report); });
  }

  base::Result<bool> save_snapshot(const std::string& path, base::ProgressBar& progress) override {
    // The download has no time limit, so it begins only if a member answers.
    if (const auto found = header_revision({}, how_);
        !found && found.error().code != client::StatusCode::kPermissionDenied)
      return page_error(found.error());
    const auto saved = download_snapshot(client_, path, {}, progress);
    if (!saved && saved.error().code != client::StatusCode::kPermissionDenied) return page_error(saved.error());
    return saved.has_value();
  }

  base::Result<Revisions> read_changes(base::BytesView prefix, const ChangeVisitor& visit) override {
    const std::string first = first_key_with(prefix);
    const auto newest = header_revision(prefix, how_);
    if (!newest) return page_error(newest.error());
    const auto done =
        read_past_changes(client_, first, prefix_end(std::string(prefix)), how_, [&](const PastChange& change) {
          visit(view_of(change.kv), change.deleted);
          return true;
        });
    if (!done) return page_error(done.error());
    const auto compacted = compacted_revision(client_, first, how_);
    if (!compacted) return page_error(compacted.error());
    return Revisions{std::max(*newest, *compacted), *compacted};
  }

  base::Result<std::int64_t> revision(base::BytesView prefix) override { return header_revision(prefix, kDuringClick); }

  base::Result<base::Bytes> row(base::BytesView key, std::int64_t at) override {
    etcdserverpb::RangeRequest request;
    request.set_key(std::string(key));
    request.set_revision(at);
    request.set_serializable(true);
    const auto found = client_.range(request, kDuringClick);
    if (!found) return page_error(found.error());
    if (found->kvs().empty()) return page_error("the cluster no longer has this value; read the keys again");
    return found->kvs(0).SerializeAsString();
  }

  base::Result<std::optional<Lease>> lease(std::int64_t id) override {
    etcdserverpb::LeaseTimeToLiveRequest request;
    request.set_id(id);
    const auto found = client_.lease_time_to_live(request, kDuringClick);
    if (!found) return page_error(found.error());
    return found->ttl() < 0 ? std::optional<Lease>() : std::optional(Lease{found->grantedttl(), found->ttl()});
  }

 private:
  /// This works without a majority too.
  base::Result<std::int64_t> header_revision(base::BytesView prefix, client::CallOptions how) {
    etcdserverpb::RangeRequest request;
    request.set_key(first_key_with(prefix));
    request.set_count_only(true);
    request.set_serializable(true);
    ETCDPP_ASSIGN(const etcdserverpb::RangeResponse response, client_.range(request, how));
    return response.header().revision();
  }

  client::Client& client_;
  const client::CallOptions how_;
  Sampler sampler_;
  std::optional<TopSample> before_;
  ClusterSurvey survey_;
};

}  // namespace

std::unique_ptr<console::LiveCluster> cluster_for_console(Session& session, client::Client& client) {
  return std::make_unique<SessionCluster>(session, client);
}

}  // namespace etcdpp::ctl
