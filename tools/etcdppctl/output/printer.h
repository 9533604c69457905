#pragma once

#include <chrono>
#include <cstdint>
#include <iosfwd>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/mvcc/compaction_hashes.h>
#include <etcdpp/recovery/snapshot_file.h>

#include <etcdserverpb/rpc.pb.h>

#include "reports/cluster_report.h"
#include "reports/forecast.h"
#include "reports/past_report.h"
#include "reports/recover_report.h"
#include "reports/top_reading.h"
#include "system/failure.h"

namespace etcdpp::ctl {

struct EndpointHealth {
  std::string endpoint;
  bool healthy = false;
  std::chrono::nanoseconds took{0};
  std::string error;
};

struct EndpointStatus {
  std::string endpoint;
  etcdserverpb::StatusResponse status;
};

struct EndpointHashKv {
  std::string endpoint;
  etcdserverpb::HashKVResponse hash;
};

/// What `member add` has done. Whoever starts the new member needs the name and the URLs too.
struct AddedMember {
  std::string name;
  std::string peer_urls;  ///< as the user gave them, separated by commas
  etcdserverpb::MemberAddResponse response;
};

/// Whether `get` shows keys and values, or only values. In YAML, kWithSecrets also shows the contents of Secrets.
enum class RangeView { kPairs, kValuesOnly, kWithSecrets };

/// One of etcdctl's output formats (-w), or our format `yaml`. If a format does not support a response, the command fails with exit code 4
/// and names the format.
///
/// The output goes to the stream that was given to the constructor. The caller flushes it.
class Printer {
 public:
  struct Style {
    std::ostream& out;
    std::ostream& err;  ///< the simple format reports unhealthy endpoints here
    bool hex = false;
    bool color = false;
  };

  explicit Printer(Style style, const char* name) : style_(style), name_(name) {}
  virtual ~Printer() = default;

  const char* name() const { return name_; }

  virtual Outcome<> put(const etcdserverpb::PutResponse&) { return unsupported(); }
  virtual Outcome<> range(const etcdserverpb::RangeResponse&, RangeView) { return unsupported(); }
  virtual Outcome<> delete_range(const etcdserverpb::DeleteRangeResponse&) { return unsupported(); }
  virtual Outcome<> txn(const etcdserverpb::TxnResponse&) { return unsupported(); }
  virtual Outcome<> watch(const etcdserverpb::WatchResponse&) { return unsupported(); }

  virtual Outcome<> grant(const etcdserverpb::LeaseGrantResponse&) { return unsupported(); }
  virtual Outcome<> revoke(std::int64_t /*id*/, const etcdserverpb::LeaseRevokeResponse&) { return unsupported(); }
  virtual Outcome<> time_to_live(const etcdserverpb::LeaseTimeToLiveResponse&, bool /*keys*/) { return unsupported(); }
  virtual Outcome<> keep_alive(const etcdserverpb::LeaseKeepAliveResponse&) { return unsupported(); }
  virtual Outcome<> leases(const etcdserverpb::LeaseLeasesResponse&) { return unsupported(); }

  virtual Outcome<> member_list(const etcdserverpb::MemberListResponse&) { return unsupported(); }
  virtual Outcome<> member_add(const AddedMember&) { return unsupported(); }
  virtual Outcome<> member_remove(std::uint64_t /*id*/, const etcdserverpb::MemberRemoveResponse&) { return unsupported(); }
  virtual Outcome<> member_update(std::uint64_t /*id*/, const etcdserverpb::MemberUpdateResponse&) { return unsupported(); }
  virtual Outcome<> member_promote(std::uint64_t /*id*/, const etcdserverpb::MemberPromoteResponse&) { return unsupported(); }
  virtual Outcome<> move_leader(std::uint64_t /*from*/, std::uint64_t /*to*/, const etcdserverpb::MoveLeaderResponse&) { return unsupported(); }
  /// `step` is the name of the command: validate, enable or cancel.
  virtual Outcome<> downgrade(std::string_view /*step*/, const etcdserverpb::DowngradeResponse&) { return unsupported(); }
  virtual Outcome<> alarms(const etcdserverpb::AlarmResponse&) { return unsupported(); }

  /// Any change of a user or a role. The simple format shows `sentence`, and the format fields shows the header.
  virtual Outcome<> auth_change(const std::string& /*sentence*/, const google::protobuf::Message&, const etcdserverpb::ResponseHeader&) { return unsupported(); }
  virtual Outcome<> auth_status(const etcdserverpb::AuthStatusResponse&) { return unsupported(); }
  virtual Outcome<> user(const std::string& /*name*/, const etcdserverpb::AuthUserGetResponse&) { return unsupported(); }
  virtual Outcome<> users(const etcdserverpb::AuthUserListResponse&) { return unsupported(); }
  virtual Outcome<> role(const std::string& /*name*/, const etcdserverpb::AuthRoleGetResponse&) { return unsupported(); }
  virtual Outcome<> roles(const etcdserverpb::AuthRoleListResponse&) { return unsupported(); }

  virtual Outcome<> health(const std::vector<EndpointHealth>&) { return unsupported(); }
  virtual Outcome<> status(const std::vector<EndpointStatus>&) { return unsupported(); }
  virtual Outcome<> hash_kv(const std::vector<EndpointHashKv>&) { return unsupported(); }
  virtual Outcome<> cluster(const ClusterReport&) { return unsupported(); }
  virtual Outcome<> snapshot(const recovery::SnapshotFacts&) { return unsupported(); }
  virtual Outcome<> file_hash(const mvcc::KeyValueHash&) { return unsupported(); }
  virtual Outcome<> recovery(const RecoverReport&) { return unsupported(); }
  virtual Outcome<> top(const TopReading&) { return unsupported(); }
  virtual Outcome<> forecast(const Forecast&) { return unsupported(); }
  virtual Outcome<> past(const PastReport&) { return unsupported(); }

 protected:
  /// Prints the response to one request of a transaction.
  Outcome<> operation(const etcdserverpb::ResponseOp& op);
  std::unexpected<Failure> unsupported() const {
    return fail(kBadFeature, std::string(name_) + " not supported as output format");
  }
  std::ostream& out() { return style_.out; }
  std::ostream& err() { return style_.err; }
  bool hex() const { return style_.hex; }
  bool color() const { return style_.color; }

 private:
  Style style_;
  const char* name_;
};

std::unique_ptr<Printer> make_simple_printer(Printer::Style style);
std::unique_ptr<Printer> make_json_printer(Printer::Style style);
std::unique_ptr<Printer> make_fields_printer(Printer::Style style);
std::unique_ptr<Printer> make_table_printer(Printer::Style style);
std::unique_ptr<Printer> make_protobuf_printer(Printer::Style style);
std::unique_ptr<Printer> make_yaml_printer(Printer::Style style);

/// The printer of a format, or null if there is no such format.
std::unique_ptr<Printer> make_printer(std::string_view format, Printer::Style style);

/// The name of an event in etcdctl's output: "PUT" or "DELETE".
const char* event_name(const mvccpb::Event& event);
/// The name of an alarm, such as "NOSPACE".
std::string alarm_name(etcdserverpb::AlarmType alarm);

/// The keys of a permission, as etcdctl writes them: "[a, b)", or "[a, <open ended>".
std::string permitted_range(const std::string& key, const std::string& range_end);

/// The columns of `member list` and `endpoint`, for the formats simple and table.
std::vector<std::vector<std::string>> member_rows(const etcdserverpb::MemberListResponse& response);
std::vector<std::vector<std::string>> status_rows(const std::vector<EndpointStatus>& endpoints);
std::vector<std::vector<std::string>> hash_kv_rows(const std::vector<EndpointHashKv>& endpoints);
/// The columns of `hashkv` and `snapshot status`.
std::vector<std::string> file_hash_row(const mvcc::KeyValueHash& hash);
std::vector<std::string> snapshot_row(const recovery::SnapshotFacts& facts);

}  // namespace etcdpp::ctl
