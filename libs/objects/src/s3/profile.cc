#include "profile.h"

#include <algorithm>
#include <cctype>

#include <etcdpp/base/go_quote.h>
#include <etcdpp/objects/errc.h>
#include <etcdpp/packing/small_file.h>

namespace etcdpp::objects {
namespace {

using packing::trimmed;

/// A comment after a value needs a blank before it, because a secret may contain these signs.
std::string_view without_comment(std::string_view line) {
  for (std::size_t i = 0; i < line.size(); ++i)
    if ((line[i] == '#' || line[i] == ';') && (i == 0 || line[i - 1] == ' ' || line[i - 1] == '\t'))
      return line.substr(0, i);
  return line;
}

/// "profile   backup" is "profile backup".
std::string section_name(std::string_view text) {
  const std::size_t blank = text.find_first_of(" \t");
  if (blank == std::string_view::npos) return std::string(text);
  return std::string(text.substr(0, blank)) + ' ' + std::string(trimmed(text.substr(blank)));
}

base::Result<Sections> read_aws_file(const Variables& variable, const std::string& named_by, const std::string& usual) {
  const std::string named = variable(named_by), home = variable("HOME");
  std::string path = named.empty() ? "~/.aws/" + usual : named;
  if (path.starts_with("~/")) {
    if (home.empty()) return Sections();
    path.replace(0, 1, home);
  }
  const auto text = packing::read_small_file(path);
  if (!text) {
    // A service often has a home that it may not enter.
    if (named.empty() || text.error().code == std::errc::no_such_file_or_directory) return Sections();
    return base::Error(Errc::kBadSettings, named_by + ": " + text.error().message());
  }
  auto sections = parse_sections(*text);
  if (!sections) return base::Error(Errc::kBadSettings, path + ": " + sections.error().context);
  return sections;
}

}  // namespace

base::Result<Sections> parse_sections(std::string_view text) {
  constexpr std::size_t kLongestName = 256;
  Sections sections;
  Section* section = nullptr;
  // The last setting without a value. Those that are indented further belong to it.
  std::string parent;
  std::size_t parent_indent = 0;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view whole = without_comment(packing::take_line(text)), line = trimmed(whole);
    if (line.empty()) continue;
    if (line.starts_with('[') && line.contains(']')) {
      section = &sections[section_name(trimmed(line.substr(1, line.find(']') - 1)))];
      parent.clear();
      continue;
    }
    const std::size_t equals = line.find('='), indent = whole.find_first_not_of(" \t");
    if (section == nullptr || equals > kLongestName)
      return base::Error(Errc::kBadSettings,
                         "line " + std::to_string(number) + " is neither [PROFILE] nor NAME = VALUE below one");
    std::string name(trimmed(line.substr(0, equals)));
    std::ranges::transform(name, name.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    const std::string_view value = trimmed(line.substr(equals + 1));
    if (!parent.empty() && indent > parent_indent) {
      name = parent + '.' + name;
    } else {
      parent = value.empty() ? name : "";
      parent_indent = indent;
    }
    (*section)[name] = value;
  }
  return sections;
}

base::Result<Section> read_profile(const Variables& variable) {
  ETCDPP_ASSIGN(Sections config, read_aws_file(variable, "AWS_CONFIG_FILE", "config"));
  ETCDPP_ASSIGN(Sections credentials, read_aws_file(variable, "AWS_SHARED_CREDENTIALS_FILE", "credentials"));
  const std::string name = variable("AWS_PROFILE").empty() ? "default" : variable("AWS_PROFILE");
  if (name != "default" && !credentials.contains(name) && !config.contains("profile " + name))
    return base::Error(Errc::kBadSettings, "AWS_PROFILE names " + base::go_quote(name) +
                                               ", which neither of AWS's files `credentials` and `config` has");
  Section profile = credentials[name];
  profile.merge(config["profile " + name]);
  if (name == "default") profile.merge(config[name]);
  const Section& services = config["services " + setting(profile, "services")];
  for (const auto& [key, value] : services) profile["services." + key] = value;
  return profile;
}

std::string setting(const Section& section, std::string_view name) {
  const auto found = section.find(name);
  return found != section.end() ? found->second : "";
}

}  // namespace etcdpp::objects
