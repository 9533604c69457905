#include "usage_json.h"

#include <fmt/format.h>

#include <etcdpp/base/bytes.h>

#include "reports/top_reading.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

std::string escaped_name(const std::string& name) {
  return json_quote(base::printable(name));
}

/// An array with an object for each row.
template <typename Rows, typename FieldsOf>
std::string usage_objects(const Rows& rows, const FieldsOf& fields_of) {
  std::string objects;
  for (const auto& row : rows) objects += (objects.empty() ? "{" : ",{") + fields_of(row) + "}";
  return "[" + objects + "]";
}

std::string client_name_fields(const usage::Client& client) {
  return fmt::format(R"("address":{},"user":{},"agent":{},"member":{})", escaped_name(client.address),
                     escaped_name(client.user), escaped_name(client.agent), escaped_name(client.member));
}

std::string client_row_fields(const usage::ClientRow& row) {
  const usage::Counts& counts = row.counts;
  return fmt::format(R"({},"callsPerSecond":{},"bytesInPerSecond":{},"bytesOutPerSecond":{},"keysReadPerSecond":{},)"
                     R"("writesPerSecond":{},"eventsPerSecond":{},"waiting":{},"refusedPerSecond":{},"watchers":{},)"
                     R"("leases":{})",
                     client_name_fields(*row.client), decimal(counts.calls), decimal(counts.received_bytes),
                     decimal(counts.sent_bytes), decimal(counts.keys_read), decimal(counts.writes),
                     decimal(counts.events), decimal(counts.wait_seconds), decimal(counts.refusals),
                     decimal(counts.watchers), decimal(counts.leases));
}

std::string rate_fields(const usage::Traffic& traffic) {
  return fmt::format(R"("perSecond":{},"bytesPerSecond":{})", decimal(traffic.count), decimal(traffic.bytes));
}

std::string watcher_fields(const usage::Traffic& traffic) {
  return R"("watchers":)" + decimal(traffic.count);
}

std::string prefix_objects(const std::vector<usage::PrefixRow>& rows, std::string (*numbers)(const usage::Traffic&)) {
  const auto share_fields = [numbers](const usage::PrefixRow::Share& share) {
    return client_name_fields(*share.client) + "," + numbers(share.traffic);
  };
  return usage_objects(rows, [&](const usage::PrefixRow& row) {
    return fmt::format(R"("prefix":{},{},"clients":{})", escaped_name(row.prefix), numbers(row.traffic),
                       usage_objects(row.clients, share_fields));
  });
}

}  // namespace

std::string usage_json(const TopUsage& shown) {
  return fmt::format(R"({{"seconds":{},"clients":{},"holders":{},"reads":{},"writes":{},"events":{},"watchers":{}}})",
                     decimal(shown.seconds), usage_objects(shown.clients, client_row_fields),
                     usage_objects(shown.holders, client_row_fields), prefix_objects(shown.reads, rate_fields),
                     prefix_objects(shown.writes, rate_fields), prefix_objects(shown.events, rate_fields),
                     prefix_objects(shown.watchers, watcher_fields));
}

}  // namespace etcdpp::ctl
