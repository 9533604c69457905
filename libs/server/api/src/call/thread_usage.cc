#include "thread_usage.h"

#include <utility>

#include <etcdpp/api/call/status_map.h>
#include <etcdpp/api/usage/waits.h>
#include <etcdpp/base/key_prefix.h>
#include <etcdpp/net/connection_events.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/usage/ranges.h>

namespace etcdpp::server {

void count_wait(const net::GrpcCall& call, base::Duration waited) {
  if (dynamic_cast<net::IoThread*>(&call.executor()) != nullptr) ThreadUsage::of(call).count_wait(call, waited);
}

void ThreadUsage::start(usage::LeaseHolders::Exists lease_exists, std::function<void()> on_congestion) {
  leases_.emplace(std::move(lease_exists));
  on_congestion_ = std::move(on_congestion);
  net::ConnectionEvents& events = thread_.local<net::ConnectionEvents>();
  events.on_opened = [this](std::uint64_t connection) { ledger_.open(connection); };
  events.on_closed = [this](std::uint64_t connection) { ledger_.close(connection); };
}

void ThreadUsage::name(usage::Ledger::Account& account, const net::GrpcCall& call) {
  const net::TlsPeer* const tls = call.connection_tls();
  const std::string_view agent = call.metadata("user-agent");
  ledger_.name(account, call.peer(), tls && tls->verified ? std::string_view(tls->common_name) : std::string_view(),
               agent.empty() ? call.metadata("grpcgateway-user-agent") : agent);
}

void ThreadUsage::note_user(const net::GrpcCall& call, std::string_view user) {
  usage::Ledger::Account& account = account_of(call);
  if (account.client->user != user.substr(0, usage::Ledger::kMaxNameBytes))
    ledger_.name(account, call.peer(), user, account.client->agent);
}

void ThreadUsage::count_call(const net::GrpcCall& call, const net::Status& status, const net::SlowCall& summary,
                             Reads reads) {
  usage::Ledger::Account& account = account_of(call);
  ++account.counts.calls;
  if (!status.ok()) count_if_refused(account, status);
  if (summary.method.kind == net::MethodKind::kBidiStream) return;
  account.counts.received_bytes += static_cast<double>(summary.request_bytes);
  account.counts.sent_bytes += static_cast<double>(summary.response_bytes);
  if (reads == Reads::kNothing) return;
  if (reads == Reads::kRange) {
    // Only a list is worth a look at its limit.
    const std::int64_t keys = summary.item_count;
    account.counts.keys_read += static_cast<double>(keys > 1 ? usage::keys_returned(summary.request_head, keys) : keys);
  }
  ledger_.count_prefix(usage::Activity::kRead, account, 1, summary.response_bytes, [&] {
    return reads == Reads::kRange ? std::optional(usage::prefix_of_range_request(summary.request_head))
                                  : usage::prefix_of_txn_read(summary.request_head);
  });
}

void ThreadUsage::count_if_refused(usage::Ledger::Account& account, const net::Status& status) {
  static const net::Status refusal = status_of(base::Error(Errc::kTooManyRequests));
  if (status.code != refusal.code || status.message != refusal.message) return;
  ledger_.count_refusal(account, thread_.now());
  on_congestion_();
}

void ThreadUsage::count_write(const net::GrpcCall& call, const etcdserverpb::PutRequest& request) {
  usage::Ledger::Account& account = account_of(call);
  ++account.counts.writes;
  ledger_.count_prefix(usage::Activity::kWrite, account, 1, request.key().size() + request.value().size(),
                       [&] { return base::key_prefix(request.key()); });
}

void ThreadUsage::count_write(const net::GrpcCall& call, const etcdserverpb::DeleteRangeRequest& request) {
  usage::Ledger::Account& account = account_of(call);
  ++account.counts.writes;
  ledger_.count_prefix(usage::Activity::kWrite, account, 1, request.key().size(),
                       [&] { return usage::prefix_of_range(request.key(), request.range_end()); });
}

bool ThreadUsage::count_write(const net::GrpcCall& call, const etcdserverpb::TxnRequest& request) {
  for (const auto* branch : {&request.success(), &request.failure()}) {
    bool writes = false;
    for (const etcdserverpb::RequestOp& op : *branch) {
      if (op.has_request_put()) count_write(call, op.request_put());
      if (op.has_request_delete_range()) count_write(call, op.request_delete_range());
      const bool nested = op.has_request_txn() && count_write(call, op.request_txn());
      writes = writes || nested || op.has_request_put() || op.has_request_delete_range();
    }
    if (writes) return true;
  }
  return false;
}

void ThreadUsage::count_stream_request(const net::GrpcCall& call, std::size_t bytes) {
  usage::Counts& counts = account_of(call).counts;
  ++counts.calls;
  counts.received_bytes += static_cast<double>(bytes);
}

void ThreadUsage::count_stream_response(const net::GrpcCall& call, std::size_t bytes) {
  account_of(call).counts.sent_bytes += static_cast<double>(bytes);
}

void ThreadUsage::count_events(const net::GrpcCall& call, std::span<const mvcc::WatchEvent> events) {
  if (events.empty()) return;
  usage::Ledger::Account& account = account_of(call);
  account.counts.events += static_cast<double>(events.size());
  // An event costs the member far less than a call. So one event, chosen at random, stands for the whole response.
  const mvcc::WatchEvent& event = events[events.size() > 1 ? random_.below(events.size()) : 0];
  ledger_.count_prefix(usage::Activity::kEvent, account, events.size(), event.encoded.size() + event.prev_kv.size(),
                       [&] { return usage::prefix_of_event(event.encoded); });
}

void ThreadUsage::count_wait(const net::GrpcCall& call, base::Duration waited) {
  ledger_.count_wait(account_of(call), waited, thread_.now());
  if (waited >= usage::Ledger::kLongWait) on_congestion_();
}

void ThreadUsage::note_lease(const net::GrpcCall& call, std::int64_t id) {
  if (leases_) leases_->note(id, account_of(call).client, thread_.now());
}

usage::Report ThreadUsage::report(base::Duration window) {
  usage::Report rates = ledger_.report(window, thread_.now());
  if (leases_) rates.leases = leases_->samples(thread_.now());
  return rates;
}

}  // namespace etcdpp::server
