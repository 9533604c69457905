#include "config_file.h"

#include <algorithm>
#include <span>

#include <etcdpp/base/go_quote.h>
#include <etcdpp/config/errc.h>
#include <etcdpp/config/go_numbers.h>

#include "flag_table.h"
#include "yaml_document.h"

namespace etcdpp::config {

namespace {

base::Error refuse_file(std::string what) { return {Errc::kInvalidFile, std::move(what)}; }

using Kind = YamlValue::Kind;

std::string_view kind_of(const YamlValue& node) {
  if (node.kind == Kind::kMap) return "a map";
  if (node.kind == Kind::kList) return "a list";
  return "a scalar";
}

/// etcd converts no scalar to another type.
base::Result<> check_kind(const std::string& key, const YamlValue& node, Kind wanted, std::string_view name) {
  if (node.kind == wanted) return {};
  if (node.kind == Kind::kMap || node.kind == Kind::kList) return refuse_file(key + " must be a scalar, not " + std::string(kind_of(node)));
  if (wanted == Kind::kText) return refuse_file(key + " must be a text, but " + node.written + " is a number or a truth value in YAML; put it in quotes");
  return refuse_file(key + " must be " + std::string(name) + ", not " + (node.kind == Kind::kText ? "the text " : "") + base::go_quote(node.written));
}

base::Result<> read_list(const std::string& key, const YamlValue& node, std::vector<std::string>& out) {
  if (node.kind != Kind::kList) return refuse_file(key + " must be a list, not " + std::string(kind_of(node)));
  out.clear();
  for (const auto& item : node.items) {
    if (item->kind != Kind::kText && item->kind != Kind::kNull) return refuse_file(key + " must be a list of texts");
    out.push_back(item->kind == Kind::kText ? item->value : "");
  }
  return {};
}

/// Whether the value is read like the argument of the flag. Only our own keys allow that, and only where etcd's rules
/// for the file give the value no meaning. A truth value is not a path, so `audit-log: false` remains an error.
bool has_flag_syntax(const YamlValue& node, const Flag& flag, const Field& field) {
  if (!flag.is_extension() || node.kind == Kind::kList || node.kind == Kind::kMap) return false;
  if (node.kind == Kind::kBoolean) return flag.name == "self-repair";
  if (node.kind == Kind::kInteger) return std::holds_alternative<bool*>(field) || std::holds_alternative<std::string*>(field);
  // An empty variable in a template must not turn the encryption off.
  if (node.written.empty()) return false;
  return node.kind != Kind::kText || !std::holds_alternative<std::string*>(field);
}

/// Reads the value of a flag from `key`. Only durations and lists differ from the command line.
base::Result<> read_value(const std::string& key, const YamlValue& node, const Flag& flag, Config& config) {
  if (node.kind == Kind::kNull) return {};
  const Field field = flag.field(config);
  if (has_flag_syntax(node, flag, field)) {
    if (const auto reason = set_flag(flag, config, node.written)) {
      return refuse_file(key + ": invalid value " + base::go_quote(node.written) + ": " + *reason + "; write it as for --" + key);
    }
    return {};
  }
  if (const auto* list = std::get_if<std::vector<std::string>*>(&field)) return read_list(key, node, **list);
  const std::string& text = node.value;
  if (const auto* duration = std::get_if<base::Duration*>(&field)) {
    std::int64_t nanoseconds = 0;
    if (node.kind != Kind::kInteger || parse_go_signed(text, nanoseconds) != NumberError::kNone) {
      return refuse_file(key + " must be a number of nanoseconds, not " + base::go_quote(node.written));
    }
    **duration = base::Duration(nanoseconds);
    return {};
  }
  const bool joined = std::holds_alternative<StringSet>(field) || std::holds_alternative<std::vector<Url>*>(field);
  if (joined || std::holds_alternative<std::string*>(field) || std::holds_alternative<std::optional<std::string>*>(field)) {
    ETCDPP_TRY(check_kind(key, node, Kind::kText, "a text"));
    if (text.empty() && (joined || key == "initial-cluster-state")) return {};
  } else if (std::holds_alternative<bool*>(field)) {
    ETCDPP_TRY(check_kind(key, node, Kind::kBoolean, "true or false"));
  } else {
    ETCDPP_TRY(check_kind(key, node, Kind::kInteger, "a whole number"));
  }
  // As in etcd, validate() checks later whether the word is allowed.
  Flag any_word = flag;
  any_word.choices = {};
  if (const auto reason = set_flag(any_word, config, text)) {
    if (std::holds_alternative<std::vector<Url>*>(field)) return refuse_file("unexpected error setting up " + key + ": " + *reason);
    if (key == "feature-gates") return refuse_file(*reason);
    return refuse_file(key + ": invalid value " + base::go_quote(text) + ": " + *reason);
  }
  return {};
}

struct Alias {
  std::string_view key;
  std::string_view flag;
};

/// Reads a flag from the key at `path`, such as "peer-transport-security.cert-file". `node` is the value of the
/// section that ends at `from`.
base::Result<> read_at(const YamlValue& node, const std::string& path, std::size_t from, const Flag& flag, Config& config) {
  const std::size_t dot = path.find('.', from);
  const std::string place = path.substr(0, dot);
  for (const auto& below : node.find(place.substr(from))) {
    if (dot == path.npos) ETCDPP_TRY(read_value(path, *below, flag, config));
    else if (below->kind == Kind::kMap) ETCDPP_TRY(read_at(*below, path, dot + 1, flag, config));
    else if (below->kind != Kind::kNull) return refuse_file(place + " must be a map, not " + std::string(kind_of(*below)));
  }
  return {};
}

constexpr Alias kClientTls[] = {{"cert-file", "cert-file"},
                                {"key-file", "key-file"},
                                {"client-cert-file", "client-cert-file"},
                                {"client-key-file", "client-key-file"},
                                {"client-cert-auth", "client-cert-auth"},
                                {"trusted-ca-file", "trusted-ca-file"},
                                {"auto-tls", "auto-tls"},
                                {"allowed-hostname", "client-cert-allowed-hostname"}};
constexpr Alias kPeerTls[] = {{"cert-file", "peer-cert-file"},
                              {"key-file", "peer-key-file"},
                              {"client-cert-file", "peer-client-cert-file"},
                              {"client-key-file", "peer-client-key-file"},
                              {"client-cert-auth", "peer-client-cert-auth"},
                              {"trusted-ca-file", "peer-trusted-ca-file"},
                              {"auto-tls", "peer-auto-tls"},
                              {"allowed-cn", "peer-cert-allowed-cn"},
                              {"allowed-hostname", "peer-cert-allowed-hostname"},
                              {"skip-client-san-verification", "peer-skip-client-san-verification"}};
constexpr Alias kSocket[] = {{"reuse-port", "socket-reuse-port"}, {"reuse-address", "socket-reuse-address"}};
constexpr Alias kDiscovery[] = {{"token", "discovery-token"}};
constexpr Alias kDiscoveryClient[] = {{"endpoints", "discovery-endpoints"},
                                      {"request-timeout", "discovery-request-timeout"},
                                      {"dial-timeout", "discovery-dial-timeout"},
                                      {"keepalive-time", "discovery-keepalive-time"},
                                      {"keepalive-timeout", "discovery-keepalive-timeout"}};
constexpr Alias kDiscoverySecure[] = {{"cert", "discovery-cert"},
                                      {"key", "discovery-key"},
                                      {"cacert", "discovery-cacert"},
                                      {"insecure-transport", "discovery-insecure-transport"},
                                      {"insecure-skip-tls-verify", "discovery-insecure-skip-tls-verify"}};
constexpr Alias kDiscoveryAuth[] = {{"username", "discovery-user"}, {"password", "discovery-password"}};

struct Section {
  std::string_view place;
  std::span<const Alias> aliases;

  std::string place_of(const Alias& alias) const { return std::string(place) + "." + std::string(alias.key); }
};

constexpr Section kSections[] = {{"client-transport-security", kClientTls},
                                 {"peer-transport-security", kPeerTls},
                                 {"socket-options", kSocket},
                                 {"discovery-config", kDiscovery},
                                 {"discovery-config.client", kDiscoveryClient},
                                 {"discovery-config.client.secure", kDiscoverySecure},
                                 {"discovery-config.client.auth", kDiscoveryAuth}};

/// Settings that have no flag. The name is the place in the file.
constexpr Flag kOnlyInFile[] = {
    {Group::kSecurity, "client-transport-security.allowed-cn", [](Config& c) -> Field { return &c.client_tls.allowed_cn; }, "", ""},
    {Group::kSecurity, "client-transport-security.skip-client-san-verification", [](Config& c) -> Field { return &c.client_tls.skip_client_san_verification; }, "", ""},
    {Group::kClustering, "discovery-config.client.secure.server-name", [](Config& c) -> Field { return &c.discovery.server_name; }, "", ""}};

/// Flags that a file can contain only within a section, or not at all. (etcd's own sample file has "discovery-fallback:
/// proxy", which the flag refuses.)
bool only_elsewhere(std::string_view name) {
  static constexpr std::string_view kNot[] = {"raft-read-timeout", "raft-write-timeout", "client-crl-file",
                                              "peer-crl-file", "socket-reuse-port", "socket-reuse-address",
                                              "peer-skip-client-san-verification", "discovery-fallback"};
  for (const std::string_view other : kNot) {
    if (other == name) return true;
  }
  const auto in = [&](std::span<const Alias> aliases) {
    for (const Alias& alias : aliases) {
      if (alias.flag == name) return true;
    }
    return false;
  };
  return in(kClientTls) || in(kPeerTls) || in(kDiscovery) || in(kDiscoveryClient) || in(kDiscoverySecure) || in(kDiscoveryAuth);
}

base::Result<> read_document(const YamlValue& root, Config& config) {
  if (root.kind == Kind::kNull) return {};
  if (root.kind != Kind::kMap) return refuse_file("the file must hold a map of flag names, not " + std::string(kind_of(root)));
  for (const Flag& flag : flag_table()) {
    if (!only_elsewhere(flag.name)) ETCDPP_TRY(read_at(root, std::string(flag.name), 0, flag, config));
  }
  for (const Section& section : kSections) {
    for (const Alias& alias : section.aliases) ETCDPP_TRY(read_at(root, section.place_of(alias), 0, *find_flag(alias.flag), config));
  }
  for (const Flag& flag : kOnlyInFile) ETCDPP_TRY(read_at(root, std::string(flag.name), 0, flag, config));
  // etcd refuses this section alone if it is empty. Its settings may have lost their indentation, and with it their effect.
  if (const auto peers = root.entries.find("peer-transport-security"); peers != root.entries.end() && peers->second->kind == Kind::kNull) {
    return refuse_file("invalid peer-transport-security: the section is empty; indent its settings, or remove it");
  }
  return {};
}

void read_old_keys(const YamlValue& root, std::vector<OldSetting>& old) {
  Config scratch;
  for (const OldFlag& flag : old_flags()) {
    const bool duration = flag.fate == OldFlag::Fate::kRenamed && std::holds_alternative<base::Duration*>(find_flag(flag.successor)->field(scratch));
    for (const auto& node : root.find(flag.name)) {
      if (node->kind == Kind::kNull) continue;
      old.push_back({&flag, node->value + (duration && node->kind == Kind::kInteger ? "ns" : ""), std::string(flag.name)});
    }
  }
}

/// Why the value at `place`, which is in lower case, is not read. The result is empty if it is.
std::string why_unread(const std::string& place, const YamlValue& value) {
  if (find_old_flag(place) || std::ranges::count(kOnlyInFile, place, &Flag::name) != 0) return {};
  if (place == "discovery-fallback") return value.value == "exit" ? "" : "a member whose discovery fails exits";
  for (const Section& section : kSections) {
    for (const Alias& alias : section.aliases) {
      if (section.place_of(alias) == place) return {};
      if (alias.flag == place) return "in a file, its key is " + section.place_of(alias);
    }
  }
  if (!find_flag(place)) return "there is no such key";
  return only_elsewhere(place) ? "as in etcd, only a flag or a variable can set it" : "";
}

/// `section` is the place of `map`, with a dot at its end unless it is the root.
void find_unread_keys(const YamlValue& map, const std::string& section, std::vector<IdleSetting>& idle) {
  for (const auto& [key, value] : map.entries) {
    if (value->kind == Kind::kNull) continue;
    std::string place = section + key;
    std::ranges::transform(place, place.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; });
    if (key.contains('.')) idle.push_back({section + key, "a key within a section is written below it, and indented"});
    else if (std::ranges::count(kSections, place, &Section::place) != 0) find_unread_keys(*value, place + ".", idle);
    else if (std::string why = why_unread(place, *value); !why.empty()) idle.push_back({section + key, std::move(why)});
  }
}

/// Nobody who writes `wal-archive-interval: 60` or `scrub-interval: 3600` wants nanoseconds.
void read_small_intervals_as_seconds(const YamlValue& root, Config& config, std::vector<IdleSetting>& idle) {
  for (const Flag& flag : flag_table()) {
    const Field field = flag.field(config);
    const auto nodes = root.find(flag.name);
    if (!flag.is_extension() || !std::holds_alternative<base::Duration*>(field) || nodes.empty() || nodes.back()->kind != Kind::kInteger) continue;
    base::Duration& interval = *std::get<base::Duration*>(field);
    const std::string name(flag.name), in_seconds = nodes.back()->value + "s";
    if (interval > base::Duration::zero() && interval < milliseconds(1)) {
      idle.push_back({name, "as nanoseconds it would be less than a millisecond; write " + in_seconds, "a number without a unit is read as seconds"});
      interval = std::chrono::seconds(interval.count());
    } else if (interval > base::Duration::zero() && interval < milliseconds(100)) {
      // As seconds, this would be between 11 days and 3 years.
      idle.push_back({name, "it is read as nanoseconds, which makes " + go_duration(interval) + "; for seconds, write " + in_seconds, kMisleadingSetting});
    }
  }
}

}  // namespace

base::Result<> read_config_file(std::string_view text, Config& config, std::vector<OldSetting>& old, std::set<std::string>& given,
                                std::vector<IdleSetting>& idle) {
  ETCDPP_ASSIGN(const YamlValue::Pointer root, parse_yaml(text));
  ETCDPP_TRY(read_document(*root, config));
  read_small_intervals_as_seconds(*root, config, idle);
  read_old_keys(*root, old);
  find_unread_keys(*root, "", idle);
  for (const Flag& flag : flag_table()) {
    const auto nodes = root->find(flag.name);
    if (!only_elsewhere(flag.name) && !nodes.empty() && nodes.back()->kind != Kind::kNull) given.emplace(flag.name);
  }
  return {};
}

}  // namespace etcdpp::config
