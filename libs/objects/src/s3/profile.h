#pragma once

#include <functional>
#include <map>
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
using Section = std::map<std::string, std::string, std::less<>>;
using Sections = std::map<std::string, Section, std::less<>>;

base::Result<Sections> parse_sections(std::string_view text);

using Variables = std::function<std::string(const std::string& name)>;

/// The settings of the profile that AWS_PROFILE names, or of "default". Those in `credentials` win. Those of its
/// section `services` are included, as "services.s3.endpoint_url". A file that does not exist counts as empty.
base::Result<Section> read_profile(const Variables& variable);

/// A setting, or "".
std::string setting(const Section& section, std::string_view name);

}  // namespace etcdpp::objects
