#include <ostream>

#include <etcdpp/base/base64.h>
#include <etcdpp/base/rfc3339.h>

#include "printer.h"
#include "reports/runbook.h"
#include "text/go_text.h"
#include "text/message_json.h"
#include "usage_json.h"

namespace etcdpp::ctl {
namespace {

namespace pb = etcdserverpb;

/// Writes a JSON object, field by field.
class Object {
 public:
  Object& text(const char* name, const std::string& value) { return raw(name, json_quote(value)); }
  Object& number(const char* name, std::int64_t value) { return raw(name, std::to_string(value)); }
  Object& boolean(const char* name, bool value) { return raw(name, value ? "true" : "false"); }
  Object& raw(const char* name, const std::string& json) {
    text_ += (text_.size() > 1 ? ",\"" : "\"") + std::string(name) + "\":" + json;
    return *this;
  }
  std::string str() const { return text_ + "}"; }

 private:
  std::string text_ = "{";
};

template <class Items, class ToJson>
std::string array(const Items& items, ToJson to_json) {
  std::string out = "[";
  bool first = true;
  for (const auto& item : items) {
    if (!first) out += ',';
    first = false;
    out += to_json(item);
  }
  return out + "]";
}

/// Writes one line of JSON per response, as Go's encoding/json writes etcd's structs.
class JsonPrinter final : public Printer {
 public:
  explicit JsonPrinter(Style style) : Printer(style, "json") {}

  Outcome<> put(const pb::PutResponse& response) override { return message(response); }
  Outcome<> range(const pb::RangeResponse& response, RangeView) override { return message(response); }
  Outcome<> delete_range(const pb::DeleteRangeResponse& response) override { return message(response); }
  Outcome<> txn(const pb::TxnResponse& response) override { return message(response); }
  Outcome<> revoke(std::int64_t, const pb::LeaseRevokeResponse& response) override { return message(response); }
  Outcome<> alarms(const pb::AlarmResponse& response) override { return message(response); }

  Outcome<> move_leader(std::uint64_t, std::uint64_t, const pb::MoveLeaderResponse& response) override { return message(response); }
  Outcome<> downgrade(std::string_view, const pb::DowngradeResponse& response) override { return message(response); }

  Outcome<> member_list(const pb::MemberListResponse& response) override { return members(response); }
  Outcome<> member_add(const AddedMember& added) override { return members(added.response); }
  Outcome<> member_remove(std::uint64_t, const pb::MemberRemoveResponse& response) override { return members(response); }
  Outcome<> member_update(std::uint64_t, const pb::MemberUpdateResponse& response) override { return members(response); }
  Outcome<> member_promote(std::uint64_t, const pb::MemberPromoteResponse& response) override { return members(response); }

  Outcome<> auth_change(const std::string&, const google::protobuf::Message& response, const pb::ResponseHeader&) override { return message(response); }
  Outcome<> auth_status(const pb::AuthStatusResponse& response) override { return message(response); }
  Outcome<> user(const std::string&, const pb::AuthUserGetResponse& response) override { return message(response); }
  Outcome<> users(const pb::AuthUserListResponse& response) override { return message(response); }
  Outcome<> role(const std::string&, const pb::AuthRoleGetResponse& response) override { return message(response); }
  Outcome<> roles(const pb::AuthRoleListResponse& response) override { return message(response); }

  // The following are structs of etcd's client, not messages. Their names differ, and so does the treatment of zeros.

  Outcome<> watch(const pb::WatchResponse& response) override {
    Object object;
    object.raw("Header", message_json(response.header()));
    object.raw("Events", response.events().empty() ? "null" : array(response.events(), [](const auto& event) {
                 return message_json(event);
               }));
    object.number("CompactRevision", response.compact_revision());
    object.boolean("Canceled", response.canceled());
    object.boolean("Created", response.created());
    object.text("CancelReason", response.cancel_reason());
    return line(object.str());
  }

  Outcome<> grant(const pb::LeaseGrantResponse& response) override {
    return line(with_header(response.header())
                    .number("ID", response.id())
                    .number("TTL", response.ttl())
                    .text("Error", response.error())
                    .str());
  }

  Outcome<> time_to_live(const pb::LeaseTimeToLiveResponse& response, bool) override {
    const std::string keys = response.keys().empty()
                                 ? "null"
                                 : array(response.keys(), [](const auto& key) { return '"' + base::base64(key) + '"'; });
    return line(with_header(response.header())
                    .number("id", response.id())
                    .number("ttl", response.ttl())
                    .number("granted-ttl", response.grantedttl())
                    .raw("keys", keys)
                    .str());
  }

  Outcome<> keep_alive(const pb::LeaseKeepAliveResponse& response) override {
    return line(with_header(response.header()).number("ID", response.id()).number("TTL", response.ttl()).str());
  }

  Outcome<> leases(const pb::LeaseLeasesResponse& response) override {
    const auto lease_json = [](const pb::LeaseStatus& lease) { return Object().number("id", lease.id()).str(); };
    return line(with_header(response.header()).raw("leases", array(response.leases(), lease_json)).str());
  }

  Outcome<> health(const std::vector<EndpointHealth>& endpoints) override {
    return line(array(endpoints, [](const EndpointHealth& health) {
      Object object;
      object.text("endpoint", health.endpoint).boolean("health", health.healthy).text("took", go_duration(health.took));
      if (!health.error.empty()) object.text("error", health.error);
      return object.str();
    }));
  }

  Outcome<> status(const std::vector<EndpointStatus>& endpoints) override {
    if (endpoints.empty()) return line("null");
    return line(array(endpoints, [](const EndpointStatus& status) {
      return Object().text("Endpoint", status.endpoint).raw("Status", message_json(status.status)).str();
    }));
  }

  Outcome<> hash_kv(const std::vector<EndpointHashKv>& endpoints) override {
    if (endpoints.empty()) return line("null");
    return line(array(endpoints, [](const EndpointHashKv& hash) {
      return Object().text("Endpoint", hash.endpoint).raw("HashKV", message_json(hash.hash)).str();
    }));
  }

  Outcome<> cluster(const ClusterReport& report) override {
    const std::string members = array(report.lines(), [](const MemberAnswer& answer) {
      Object member;
      member.text("name", answer.member.name()).text("id", ctl::hex(answer.member.id())).text("endpoint", answer.endpoint).text("role", answer.role());
      if (answer.status) member.raw("status", message_json(*answer.status));
      else member.text("error", answer.error).text("obstacle", std::string(name_of(answer.obstacle)));
      if (!answer.metrics.program.empty()) member.text("program", answer.metrics.program);
      if (!answer.metrics.release.empty()) member.text("release", answer.metrics.release);
      return member.str();
    });
    const std::string problems = array(report.findings, [](const Finding& finding) {
      Object problem;
      problem.text("id", std::string(finding.id.text())).raw("subjects", array(finding.subjects, json_quote));
      problem.text("what", finding.what).raw("commands", array(finding.commands, json_quote));
      return problem.text("runbook", runbook_of(finding.id)).str();
    });
    return line(Object().text("cluster", ctl::hex(report.cluster_id)).raw("members", members).raw("problems", problems).raw("notes", array(report.notes, json_quote)).str());
  }

  Outcome<> recovery(const RecoverReport& report) override {
    const std::string members = array(report.members, [](const recovery::MemberFiles& files) {
      Object member;
      member.text("directory", files.directory).text("id", ctl::hex(files.member_id()));
      if (files.log) {
        const recovery::Place end = files.log->end().value_or(recovery::Place{});
        member.raw("lastTerm", std::to_string(end.term)).raw("lastIndex", std::to_string(end.index)).raw("commitIndex", std::to_string(files.log->commit));
      }
      if (const recovery::DatabaseFacts* database = files.newest_database()) {
        member.raw("consistentIndex", std::to_string(database->state.consistent_index)).number("revision", database->state.revision);
        if (database->hash) member.number("hash", *database->hash);
      }
      return member.str();
    });
    const std::string histories = array(report.histories, [&report](const FoundHistory& history) {
      Object object;
      object.raw("directories", array(history.members, [&report](std::size_t member) { return json_quote(report.members[member].directory); }));
      object.raw("lastTerm", std::to_string(history.reach.term)).raw("lastIndex", std::to_string(history.reach.index)).number("revision", history.revision);
      object.boolean("restored", history.restored).boolean("forced", history.forced);
      const bool chosen = !report.undecided() && history.standing == FoundHistory::Standing::kChosen;
      object.boolean("chosen", chosen);
      if (history.recoverable && !chosen) object.text("command", history.command);
      return object.str();
    });
    if (report.undecided())
      return line(Object()
                      .raw("members", members)
                      .raw("damage", array(report.damage(), json_quote))
                      .raw("conflicts", array(report.conflicts, json_quote))
                      .raw("histories", histories)
                      .raw("inspections", array(report.inspections(), json_quote))
                      .str());
    const std::string created = array(report.created, [](const NewDirectory& directory) {
      return Object().text("name", directory.name).text("directory", directory.path).text("command", directory.command).str();
    });
    return line(Object()
                    .text("cluster", ctl::hex(report.cluster_id()))
                    .raw("members", members)
                    .text("start", report.members[report.choice.member].directory)
                    .raw("damage", array(report.damage(), json_quote))
                    .raw("reasons", array(report.reasons(), json_quote))
                    .raw("losses", array(report.losses(), json_quote))
                    .number("oldRevision", report.old_revision)
                    .number("revision", report.revision)
                    .raw("keys", std::to_string(report.keys))
                    .number("hash", report.hash)
                    .boolean("dryRun", report.dry_run)
                    .raw("created", created)
                    .raw("histories", histories)
                    .raw("inspections", array(report.inspections(), json_quote))
                    .str());
  }

  Outcome<> top(const TopReading& reading) override {
    const std::string members = array(reading.members, [](const TopMember& member) {
      Object object;
      object.text("name", member.name).text("id", ctl::hex(member.id)).text("role", member.role);
      if (!member.error.empty()) object.text("error", member.error);
      if (member.answers) object.raw("behind", std::to_string(member.behind)).number("dbSize", member.db_size).number("dbSizeInUse", member.db_in_use);
      if (member.load) {
        object.raw("requestsPerSecond", decimal(member.load->requests)).raw("failedPerSecond", decimal(member.load->failed));
        if (member.load->slow) object.raw("slowPerSecond", decimal(*member.load->slow));
        object.raw("syncSeconds", decimal(member.load->sync_seconds)).raw("syncMilliseconds", decimal(member.load->sync_seconds * 1000));
      }
      return object.str();
    });
    const std::string slowest = array(reading.slowest, [](const TopRequest& request) {
      return Object().text("kind", request.kind).text("member", request.member).raw("meanMilliseconds", decimal(request.mean_seconds * 1000)).raw("requestsPerSecond", decimal(request.rate)).str();
    });
    const std::string prefixes = array(reading.prefixes, [](const TopPrefix& prefix) {
      return Object().text("prefix", prefix.prefix).raw("writesPerSecond", decimal(prefix.writes)).raw("bytesPerSecond", decimal(prefix.bytes)).str();
    });
    return line(Object()
                    .text("cluster", ctl::hex(reading.cluster_id))
                    .number("revision", reading.revision)
                    .raw("seconds", decimal(reading.seconds))
                    .raw("revisionsPerSecond", decimal(reading.revisions))
                    .raw("members", members)
                    .raw("slowestRequests", slowest)
                    .raw("usage", reading.clients ? usage_json(*reading.clients) : "null")
                    .raw("prefixes", prefixes)
                    .raw("notes", array(reading.notes, json_quote))
                    .str());
  }

  Outcome<> forecast(const Forecast& forecast) override {
    Object object;
    object.boolean("dryRun", true).text("what", forecast.what);
    if (forecast.keys) object.number("keys", *forecast.keys);
    return line(object.raw("firstKeys", array(forecast.first_keys, json_quote)).str());
  }

  Outcome<> past(const PastReport& report) override {
    Object object;
    object.raw("sources", array(report.history.members, [](const recovery::MemberFiles& files) { return json_quote(files.directory); }));
    if (report.point) object.number("revision", report.point->revision).raw("index", std::to_string(report.point->index));
    if (!report.timeline.empty()) object.text("life", report.timeline);
    if (report.moment) object.text("time", base::rfc3339(report.moment->wall_milliseconds));
    object.raw("reasons", array(report.reasons(), json_quote)).raw("notes", array(report.notes(), json_quote));
    if (report.dry_run) object.raw("reachable", array(report.ranges, [](const recovery::RevisionRange& range) { return Object().number("first", range.first).number("last", range.last).str(); }));
    const recovery::Times& times = report.history.times;
    if (times.first) object.text("firstTime", base::rfc3339(times.first->wall_milliseconds)).text("lastTime", base::rfc3339(times.last->wall_milliseconds));
    if (!report.dry_run) object.text("directory", report.directory).text("startCommand", report.commands.start).raw("otherMembers", array(report.commands.other_members, json_quote));
    return line(object.boolean("dryRun", report.dry_run).str());
  }

  Outcome<> snapshot(const recovery::SnapshotFacts& facts) override {
    return line(Object()
                    .number("hash", facts.hash)
                    .number("revision", facts.revision)
                    .number("totalKey", static_cast<std::int64_t>(facts.keys))
                    .number("totalSize", static_cast<std::int64_t>(facts.size))
                    .text("version", facts.version)
                    .str());
  }

  Outcome<> file_hash(const mvcc::KeyValueHash& hash) override {
    return line(Object().number("hash", hash.hash).number("hashRevision", hash.revision).number("compactRevision", hash.compact_revision).str());
  }

 private:
  /// An object that begins with the fields of the header. Zeros are left out.
  static Object with_header(const pb::ResponseHeader& header) {
    Object object;
    if (header.cluster_id()) object.raw("cluster_id", std::to_string(header.cluster_id()));
    if (header.member_id()) object.raw("member_id", std::to_string(header.member_id()));
    if (header.revision()) object.number("revision", header.revision());
    if (header.raft_term()) object.raw("raft_term", std::to_string(header.raft_term()));
    return object;
  }

  Outcome<> message(const google::protobuf::Message& response) { return line(message_json(response)); }
  /// --hex concerns only the answers about members.
  Outcome<> members(const google::protobuf::Message& response) {
    return line(message_json(response, hex() ? IdStyle::kHexString : IdStyle::kNumber));
  }

  Outcome<> line(const std::string& json) {
    out() << json << '\n';
    return {};
  }
};

}  // namespace

std::unique_ptr<Printer> make_json_printer(Printer::Style style) {
  return std::make_unique<JsonPrinter>(style);
}

}  // namespace etcdpp::ctl
