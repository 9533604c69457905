#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include <etcdpp/config/config.h>

namespace etcdpp::config {

/// A comma-separated list that etcd keeps sorted and without duplicates (cors, host-whitelist).
struct StringSet {
  std::vector<std::string>* values;
  bool origins = false;  // each value is a URL, or the only one is "*"
};

/// The place of a flag's value in a Config, by its type.
using Field = std::variant<std::string*, std::optional<std::string>*, bool*, std::int64_t*, std::uint64_t*,
                           std::uint32_t*, base::Duration*, milliseconds*, std::vector<Url>*,
                           std::vector<std::string>*, StringSet>;

enum class Group { kMember, kClustering, kSecurity, kAuth, kMonitoring, kLogging, kTracing, kFeatures, kUnsafe };

struct Flag {
  Group group;
  std::string_view name;
  Field (*field)(Config&);
  /// The text that --help shows as the default, if it is not the default value itself.
  std::string_view shown;
  std::string_view help;
  /// The only accepted words, separated by spaces. If it is empty, any text is accepted.
  std::string_view choices = {};

  /// Whether only etcdpp has this flag.
  bool is_extension() const { return help.ends_with("(Not a flag of etcd.)"); }
};

/// All flags except --config-file, --version and --help, in the order of --help.
std::span<const Flag> flag_table();
const Flag* find_flag(std::string_view name);
std::string_view group_title(Group group);

bool is_boolean(const Flag& flag);
/// Sets the flag from a text. The result is empty for success, or the reason in Go's words ("parse error").
std::optional<std::string> set_flag(const Flag& flag, Config& config, std::string_view text);
/// The value as text. Equal values have equal texts.
std::string flag_text(const Flag& flag, const Config& config);

/// Whether this is an old flag that is accepted, but has no effect.
bool is_ignored_flag(std::string_view name);

}  // namespace etcdpp::config
