#include "old_flags.h"

#include <algorithm>

#include <etcdpp/base/text.h>
#include <etcdpp/config/errc.h>
#include <etcdpp/config/go_numbers.h>

#include "flag_table.h"

namespace etcdpp::config {

namespace {

using enum OldFlag::Fate;

constexpr std::string_view kInsteadOfV2 = "the v3 API";
constexpr std::string_view kInsteadOfProxy = "`etcdppd grpc-proxy start` or `etcdppd gateway start`";
constexpr std::string_view kInsteadOfDiscovery = "--initial-cluster, or --discovery-token with --discovery-endpoints";

constexpr OldFlag kOldFlags[] = {
    {"experimental-bootstrap-defrag-threshold-megabytes", kRenamed, "bootstrap-defrag-threshold-megabytes"},
    {"experimental-compact-hash-check-enabled", kGate, "CompactHashCheck"},
    {"experimental-compact-hash-check-time", kRenamed, "compact-hash-check-time"},
    {"experimental-compaction-batch-limit", kRenamed, "compaction-batch-limit"},
    {"experimental-compaction-sleep-interval", kRenamed, "compaction-sleep-interval"},
    {"experimental-corrupt-check-time", kRenamed, "corrupt-check-time"},
    {"experimental-distributed-tracing-address", kRenamed, "distributed-tracing-address"},
    {"experimental-distributed-tracing-instance-id", kRenamed, "distributed-tracing-instance-id"},
    {"experimental-distributed-tracing-sampling-rate", kRenamed, "distributed-tracing-sampling-rate"},
    {"experimental-distributed-tracing-service-name", kRenamed, "distributed-tracing-service-name"},
    {"experimental-downgrade-check-time", kRenamed, "downgrade-check-time"},
    {"experimental-enable-distributed-tracing", kRenamed, "enable-distributed-tracing"},
    {"experimental-enable-lease-checkpoint", kGate, "LeaseCheckpoint"},
    {"experimental-enable-lease-checkpoint-persist", kGate, "LeaseCheckpointPersist"},
    {"experimental-initial-corrupt-check", kGate, "InitialCorruptCheck"},
    {"experimental-memory-mlock", kRenamed, "memory-mlock"},
    {"experimental-peer-skip-client-san-verification", kRenamed, "peer-skip-client-san-verification"},
    // etcd spells this one differently in files and on the command line.
    {"experimental-snapshot-catch-up-entries", kRenamed, "snapshot-catchup-entries"},
    {"experimental-snapshot-catchup-entries", kRenamed, "snapshot-catchup-entries"},
    {"experimental-stop-grpc-service-on-defrag", kGate, "StopGRPCServiceOnDefrag"},
    {"experimental-txn-mode-write-with-shared-buffer", kGate, "TxnModeWriteWithSharedBuffer"},
    {"experimental-warning-apply-duration", kRenamed, "warning-apply-duration"},
    {"experimental-warning-unary-request-duration", kRenamed, "warning-unary-request-duration"},
    {"experimental-watch-progress-notify-interval", kRenamed, "watch-progress-notify-interval"},
    {"discovery", kGone, kInsteadOfDiscovery},
    {"discovery-proxy", kGone, kInsteadOfDiscovery},
    {"enable-v2", kGone, kInsteadOfV2},
    {"experimental-enable-v2v3", kGone, kInsteadOfV2},
    {"proxy", kGone, kInsteadOfProxy},
    {"proxy-dial-timeout", kGone, kInsteadOfProxy},
    {"proxy-failure-wait", kGone, kInsteadOfProxy},
    {"proxy-read-timeout", kGone, kInsteadOfProxy},
    {"proxy-refresh-interval", kGone, kInsteadOfProxy},
    {"proxy-write-timeout", kGone, kInsteadOfProxy},
};

bool has_log(base::Env& files, const Config& config) {
  const auto names = files.list(config.effective_wal_dir());
  return names && std::ranges::any_of(*names, [](const std::string& name) { return name.ends_with(".wal"); });
}

base::Result<> check_dispensable(const OldSetting& setting, base::Env& files, const Config& config) {
  const auto refuse = [&](std::string_view what) {
    return base::Error(Errc::kInvalidConfig, setting.place + " asks for " + std::string(what) +
                                                 ", which etcd has removed; use " +
                                                 std::string(setting.flag->successor));
  };
  if (setting.flag->name == "proxy" && (setting.value == "on" || setting.value == "readonly")) {
    return refuse("a proxy of the v2 API");
  }
  if (setting.flag->name == "discovery" && !setting.value.empty() && !has_log(files, config)) {
    return refuse("the v2 discovery");
  }
  return {};
}

/// What the operator should write instead.
std::string successor_text(const OldSetting& setting) {
  const std::string successor(setting.flag->successor);
  if (setting.flag->fate == kGone) return std::string(setting.flag->successor);
  return (setting.flag->fate == kGate ? "--feature-gates=" : "--") + successor + "=" + setting.value;
}

bool names_gate(std::string_view gates, std::string_view name) {
  while (!gates.empty()) {
    std::string_view gate = base::take_until(gates, ',');
    if (base::trimmed(base::take_until(gate, '=')) == name) return true;
  }
  return false;
}

bool has_own_value(const OldFlag& flag, const std::set<std::string>& given, const Config& config) {
  if (flag.fate == kGate) return names_gate(config.feature_gates_text, flag.successor);
  const Flag& successor = *find_flag(flag.successor);
  return given.contains(std::string(successor.name)) || flag_text(successor, config) != flag_text(successor, Config{});
}

/// The result is empty for success, or the reason.
std::string set_successor(const OldSetting& setting, Config& config) {
  const OldFlag& flag = *setting.flag;
  if (flag.fate == kRenamed) return set_flag(*find_flag(flag.successor), config, setting.value).value_or("");
  if (is_boolean(flag) && !parse_go_bool(setting.value)) return "parse error";
  if (flag.fate == kGone) return {};
  return set_flag(*find_flag("feature-gates"), config, std::string(flag.successor) + "=" + setting.value).value_or("");
}

}  // namespace

std::span<const OldFlag> old_flags() {
  return kOldFlags;
}

const OldFlag* find_old_flag(std::string_view name) {
  const auto* flag = std::ranges::find(kOldFlags, name, &OldFlag::name);
  return flag == std::end(kOldFlags) ? nullptr : flag;
}

bool is_boolean(const OldFlag& flag) {
  if (flag.fate == kRenamed) return is_boolean(*find_flag(flag.successor));
  return flag.fate == kGate || flag.name == "enable-v2";
}

std::string fault_of(const OldSetting& setting) {
  Config scratch;
  return set_successor(setting, scratch);
}

base::Result<> adopt_old_settings(const std::vector<OldSetting>& settings, const std::set<std::string>& given,
                                  base::Env& files, Config& config, std::vector<StartupLine>& lines) {
  const Config before = config;
  for (const OldSetting& setting : settings) {
    const auto warn = [&](const std::string& message, std::string_view effect) {
      lines.push_back({base::LogLevel::kWarn,
                       message,
                       {{"setting", setting.place}, {"use-instead", successor_text(setting)}, {"effect", effect}}});
    };
    if (setting.flag->fate == kGone) {
      ETCDPP_TRY(check_dispensable(setting, files, config));
      warn("a setting of an older etcd belongs to a feature that was removed", "none");
      continue;
    }
    const std::string message = "a setting of an older etcd has a new name";
    if (has_own_value(*setting.flag, given, before)) {
      warn(message, "none, because the successor is set too");
    } else if (const std::string fault = set_successor(setting, config); !fault.empty()) {
      warn(message, "none, because the value is invalid: " + fault);
    } else {
      warn(message, "that of the successor");
    }
  }
  return {};
}

}  // namespace etcdpp::config
