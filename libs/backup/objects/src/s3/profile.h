#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/base/result.h>

namespace etcdpp::objects {

/// AWS's files `config` and `credentials`:
///
///     [profile backup]
///     region = eu-central-1
///     s3 =
///       addressing_style = path
///
/// The last setting has the name "s3.addressing_style". Errors: kBadSettings. They name a line, and never repeat it.
/// The syntax is botocore's. In addition, a comment may follow a value, names may repeat, and indentation may be
/// uneven.
using Section = std::map<std::string, std::string, std::less<>>;
using Sections = std::map<std::string, Section, std::less<>>;

base::Result<Sections> parse_sections(std::string_view text);

using Variables = std::function<std::string(const std::string& name)>;

/// Which of AWS's settings count. Earlier releases knew only the basic ones. A backup that works with those must
/// survive whatever else its process has inherited, so they are the fallback (docs/reference/s3.md).
enum class Rules { kAll, kBasic };

struct Profile {
  std::string name;
  /// Its settings in each file.
  Section credentials{};
  Section config{};
  /// Those of both, of which `credentials` wins. Its section `services` is included, as "services.s3.endpoint_url".
  Section merged{};

  /// A merged setting, or "".
  std::string operator[](std::string_view key) const;
};

struct AwsFiles {
  /// A file that does not exist counts as empty.
  static base::Result<AwsFiles> read(const Variables& variable);

  std::optional<Profile> find(const std::string& name, Rules rules) const;
  /// The profile of AWS_PROFILE; else that of AWS_DEFAULT_PROFILE, if it exists; else "default", which may be empty.
  base::Result<Profile> selected(const Variables& variable, Rules rules) const;

  Sections config;
  Sections credentials;
};

/// A setting, or "".
std::string setting(const Section& section, std::string_view name);

}  // namespace etcdpp::objects
