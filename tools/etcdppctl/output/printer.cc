#include "printer.h"

#include <etcdpp/base/human_bytes.h>
#include <etcdpp/base/text.h>

#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

const char* truth(bool value) {
  return value ? "true" : "false";
}

std::string percent_not_in_use(const etcdserverpb::StatusResponse& status) {
  if (status.dbsize() <= 0) return "0%";
  return std::to_string(100 - status.dbsizeinuse() * 100 / status.dbsize()) + "%";
}

}  // namespace

Outcome<> Printer::operation(const etcdserverpb::ResponseOp& op) {
  if (op.has_response_put()) return put(op.response_put());
  if (op.has_response_range()) return range(op.response_range(), RangeView::kPairs);
  if (op.has_response_delete_range()) return delete_range(op.response_delete_range());
  if (op.has_response_txn()) return txn(op.response_txn());
  return {};
}

std::unique_ptr<Printer> make_printer(std::string_view format, Printer::Style style) {
  if (format == "simple") return make_simple_printer(style);
  if (format == "json") return make_json_printer(style);
  if (format == "fields") return make_fields_printer(style);
  if (format == "table") return make_table_printer(style);
  if (format == "protobuf") return make_protobuf_printer(style);
  if (format == "yaml") return make_yaml_printer(style);
  return nullptr;
}

const char* event_name(const mvccpb::Event& event) {
  return event.type() == mvccpb::Event::DELETE ? "DELETE" : "PUT";
}

std::string alarm_name(etcdserverpb::AlarmType alarm) {
  return etcdserverpb::AlarmType_IsValid(alarm) ? etcdserverpb::AlarmType_Name(alarm) : "UNKNOWN";
}

std::string permitted_range(const std::string& key, const std::string& range_end) {
  return "[" + key + ", " + (range_end == std::string(1, '\0') ? "<open ended>" : range_end + ")");
}

std::vector<std::vector<std::string>> member_rows(const etcdserverpb::MemberListResponse& response) {
  std::vector<std::vector<std::string>> rows;
  for (const auto& member : response.members())
    rows.push_back({hex(member.id()), member.name().empty() ? "unstarted" : "started", member.name(),
                    base::joined(member.peerurls(), ","), base::joined(member.clienturls(), ","), truth(member.islearner())});
  return rows;
}

std::vector<std::vector<std::string>> status_rows(const std::vector<EndpointStatus>& endpoints) {
  std::vector<std::vector<std::string>> rows;
  for (const auto& [endpoint, status] : endpoints)
    rows.push_back({endpoint, hex(status.header().member_id()), status.version(), status.storageversion(),
                    size_text(status.dbsize()), size_text(status.dbsizeinuse()), percent_not_in_use(status),
                    size_text(status.dbsizequota()), truth(status.leader() == status.header().member_id()),
                    truth(status.islearner()), std::to_string(status.raftterm()), std::to_string(status.raftindex()),
                    std::to_string(status.raftappliedindex()), base::joined(status.errors(), ", "),
                    status.downgradeinfo().targetversion(), truth(status.downgradeinfo().enabled())});
  return rows;
}

std::vector<std::vector<std::string>> hash_kv_rows(const std::vector<EndpointHashKv>& endpoints) {
  std::vector<std::vector<std::string>> rows;
  for (const auto& [endpoint, hash] : endpoints)
    rows.push_back({endpoint, std::to_string(hash.hash()), std::to_string(hash.hash_revision())});
  return rows;
}

std::vector<std::string> file_hash_row(const mvcc::KeyValueHash& hash) {
  return {std::to_string(hash.hash), std::to_string(hash.revision), std::to_string(hash.compact_revision)};
}

std::vector<std::string> snapshot_row(const recovery::SnapshotFacts& facts) {
  return {hex(facts.hash), std::to_string(facts.revision), std::to_string(facts.keys), base::human_bytes(facts.size), facts.version};
}

}  // namespace etcdpp::ctl
