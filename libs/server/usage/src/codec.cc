#include <etcdpp/usage/codec.h>

#include <algorithm>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include <etcdpp/usage/ledger.h>

#include <usagepb/usage.pb.h>

namespace etcdpp::usage {
namespace {

using PrefixMessages = google::protobuf::RepeatedPtrField<usagepb::PrefixRow>;

class ReportEncoder {
 public:
  explicit ReportEncoder(usagepb::ThreadReport& out) : out_(out) {}

  void encode(const Report& report) {
    out_.set_window_seconds(report.window_seconds);
    out_.set_congested_seconds(report.congested_seconds);
    out_.set_incomplete(report.incomplete);
    for (const ClientRow& row : report.clients) {
      usagepb::ClientRow& message = *out_.add_clients();
      message.set_client(index_of(*row.client));
      for (const auto counter : kCounters) message.add_counts(row.counts.*counter);
    }
    encode(report.reads, *out_.mutable_reads());
    encode(report.writes, *out_.mutable_writes());
    encode(report.events, *out_.mutable_events());
    encode(report.watchers, *out_.mutable_watchers());
    for (const LeaseSample& sample : report.leases) {
      usagepb::LeaseSample& message = *out_.add_leases();
      message.set_id(sample.id);
      message.set_client(index_of(*sample.client));
      message.set_age_ms(sample.age_ms);
      message.set_weight(sample.weight);
    }
  }

 private:
  void encode(const std::vector<PrefixRow>& rows, PrefixMessages& messages) {
    for (const PrefixRow& row : rows) {
      usagepb::PrefixRow& message = *messages.Add();
      message.set_prefix(row.prefix);
      message.set_count(row.traffic.count);
      message.set_bytes(row.traffic.bytes);
      for (const PrefixRow::Share& share : row.clients) {
        auto& part = *message.add_clients();
        part.set_client(index_of(*share.client));
        part.set_count(share.traffic.count);
        part.set_bytes(share.traffic.bytes);
      }
    }
  }

  std::uint32_t index_of(const Client& client) {
    const auto [entry, added] = indexes_.try_emplace(&client, static_cast<std::uint32_t>(indexes_.size()));
    if (added) {
      usagepb::Client& name = *out_.add_names();
      name.set_address(client.address);
      name.set_user(client.user);
      name.set_agent(client.agent);
    }
    return entry->second;
  }

  usagepb::ThreadReport& out_;
  std::unordered_map<const Client*, std::uint32_t> indexes_;
};

class ReportDecoder {
 public:
  std::optional<Report> decode(const usagepb::ThreadReport& in, const std::string& member) {
    for (const usagepb::Client& name : in.names())
      names_.push_back(std::make_shared<const Client>(Client{name.address(), name.user(), name.agent(), member}));
    Report report{.window_seconds = number(in.window_seconds()),
                  .congested_seconds = number(in.congested_seconds()),
                  .incomplete = in.incomplete(),
                  .reads = prefixes(in.reads()),
                  .writes = prefixes(in.writes()),
                  .events = prefixes(in.events()),
                  .watchers = prefixes(in.watchers())};
    for (const usagepb::ClientRow& message : in.clients()) {
      Counts counts;
      for (int i = 0; i < message.counts_size() && std::cmp_less(i, kCounters.size()); ++i)
        counts.*kCounters[static_cast<std::size_t>(i)] = number(message.counts(i));
      report.clients.push_back({client(message.client()), counts});
    }
    for (const usagepb::LeaseSample& message : in.leases())
      report.leases.push_back({message.id(), client(message.client()), message.age_ms(), message.weight()});
    if (!valid_) return std::nullopt;
    return report;
  }

 private:
  std::vector<PrefixRow> prefixes(const PrefixMessages& messages) {
    std::vector<PrefixRow> rows;
    for (const usagepb::PrefixRow& message : messages) {
      PrefixRow row{message.prefix(), {number(message.count()), number(message.bytes())}};
      for (const auto& part : message.clients())
        row.clients.push_back({client(part.client()), {number(part.count()), number(part.bytes())}});
      valid_ = valid_ && !row.clients.empty();
      rows.push_back(std::move(row));
    }
    return rows;
  }

  double number(double value) {
    constexpr double kMaxNumber = 1e13;
    valid_ = valid_ && value >= 0;  // This is false for NaN too.
    return std::min(value, kMaxNumber);
  }

  ClientRef client(std::uint32_t index) {
    valid_ = valid_ && index < names_.size();
    return valid_ ? names_[index] : nullptr;
  }

  std::vector<ClientRef> names_;
  bool valid_ = true;
};

}  // namespace

std::string encode_request(std::chrono::milliseconds window) {
  usagepb::ReportRequest request;
  request.set_window_ms(static_cast<std::uint64_t>(std::max<std::int64_t>(window.count(), 1)));
  return request.SerializeAsString();
}

std::optional<std::chrono::milliseconds> decode_request(std::string_view message) {
  usagepb::ReportRequest request;
  if (!request.ParseFromArray(message.data(), static_cast<int>(message.size()))) return std::nullopt;
  if (request.window_ms() == 0) return std::chrono::minutes(1);
  return std::chrono::milliseconds(std::min<std::uint64_t>(request.window_ms(), Ledger::kMaxWindow.count()));
}

std::string encode_response(const Report& report) {
  usagepb::ReportResponse response;
  ReportEncoder(*response.add_threads()).encode(report);
  return response.SerializeAsString();
}

std::optional<Report> decode_response(std::string_view message, const std::string& member) {
  usagepb::ReportResponse response;
  if (!response.ParseFromArray(message.data(), static_cast<int>(message.size()))) return std::nullopt;
  std::vector<Report> parts;
  for (const usagepb::ThreadReport& thread : response.threads()) {
    std::optional<Report> part = ReportDecoder().decode(thread, member);
    if (!part) return std::nullopt;
    parts.push_back(*std::move(part));
  }
  return combine(std::move(parts));
}

}  // namespace etcdpp::usage
