#include "profile.h"

#include <algorithm>
#include <utility>

#include <etcdpp/base/go_quote.h>
#include <etcdpp/base/key_pipe.h>
#include <etcdpp/base/text.h>
#include <etcdpp/objects/errc.h>

#include "text.h"

namespace etcdpp::objects {
namespace {

using base::trimmed;

/// A comment after a value needs a blank before it, because a secret may contain these signs.
std::string_view without_comment(std::string_view line) {
  for (std::size_t i = 0; i < line.size(); ++i)
    if ((line[i] == '#' || line[i] == ';') && (i == 0 || line[i - 1] == ' ' || line[i - 1] == '\t'))
      return line.substr(0, i);
  return line;
}

/// A line may end with LF, CR LF or CR.
std::string_view take_any_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  if (text.starts_with('\r')) text.remove_prefix(1);
  if (text.starts_with('\n')) text.remove_prefix(1);
  return line;
}

/// Text that was pasted from a web page has no-break spaces, which botocore takes for blanks.
std::string with_plain_blanks(std::string_view line) {
  constexpr std::string_view kNoBreakSpace = "\xc2\xa0";
  std::string plain;
  for (const char c : line) {
    plain += c;
    if (!plain.ends_with(kNoBreakSpace)) continue;
    plain.pop_back();
    plain.back() = ' ';
  }
  return plain;
}

/// "[profile   'my backup']" gives "profile my backup".
std::string section_name(std::string_view line) {
  if (without_comment(line).contains(']')) line = without_comment(line);
  const std::string_view text = trimmed(line.substr(1, line.rfind(']') - 1));
  const std::size_t blank = text.find_first_of(" \t");
  if (blank == std::string_view::npos) return std::string(text);
  const auto words = split_words(text.substr(blank));
  return std::string(text.substr(0, blank)) + ' ' +
         (words && words->size() == 1 ? words->front() : std::string(trimmed(text.substr(blank))));
}

class SectionParser {
 public:
  /// Returns false if the line is malformed.
  bool add(std::string_view whole) {
    const std::string_view line = trimmed(whole), bare = trimmed(without_comment(line));
    if (bare.empty()) return true;
    if (line.starts_with('[') && line.contains(']')) {
      section_ = &sections[section_name(line)];
      last_.clear();
      return true;
    }
    if (section_ == nullptr) return false;

    const std::size_t indent = whole.find_first_not_of(" \t");
    const bool indented = !last_.empty() && indent > last_indent_;
    const bool nested = indented && (*section_)[last_].empty();
    const std::size_t delimiter = bare.find_first_of(indented ? "=" : "=:");
    if (indented && !nested && (last_ == kCommand || delimiter > kMaxName)) {
      (*section_)[last_].append("\n").append(line);
      return true;
    }
    if (delimiter > kMaxName) return false;
    const std::string name = base::lower_case(trimmed(bare.substr(0, delimiter)));
    (*section_)[nested ? last_ + '.' + name : name] = trimmed((name == kCommand ? line : bare).substr(delimiter + 1));
    if (nested) return true;
    last_ = name;
    // All further lines of a value are measured against its first line.
    if (!indented || name == kCommand || (*section_)[name].empty()) last_indent_ = indent;
    return true;
  }

  Sections sections;

 private:
  static constexpr std::size_t kMaxName = 256;
  /// In its value, "#", ";" and "=" are ordinary characters.
  static constexpr std::string_view kCommand = "credential_process";

  Section* section_ = nullptr;
  /// The last setting that is not nested. Lines that are indented further belong to it.
  std::string last_;
  std::size_t last_indent_ = 0;
};

/// Replaces $NAME and ${NAME}, if that variable is set.
std::string with_variables(std::string path, const Variables& variable) {
  constexpr std::string_view kNameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
  for (std::size_t at = 0; (at = path.find('$', at)) != std::string::npos;) {
    const std::size_t brace = path[at + 1] == '{' ? 1 : 0, begin = at + 1 + brace;
    const std::size_t end = std::min(path.find_first_not_of(kNameCharacters, begin), path.size());
    const std::string value = brace == 0 || path[end] == '}' ? variable(path.substr(begin, end - begin)) : "";
    if (!value.empty()) path.replace(at, end + brace - at, value);
    at += std::max<std::size_t>(value.size(), 1);
  }
  return path;
}

/// Adds the settings of a section that `into` lacks. Returns whether the section exists.
bool inherit(Section& into, const Sections& file, const std::string& name) {
  const auto found = file.find(name);
  if (found != file.end()) into.insert(found->second.begin(), found->second.end());
  return found != file.end();
}

base::Result<Sections> read_aws_file(const Variables& variable, const std::string& named_by, const std::string& usual) {
  const std::string named = variable(named_by), home = variable("HOME");
  std::string path = named.empty() ? "~/.aws/" + usual : with_variables(named, variable);
  if (path.starts_with("~/")) {
    if (home.empty()) return Sections();
    path.replace(0, 1, home);
  }
  const auto text = base::read_key_file(path);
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
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  if (text.substr(0, 4).contains('\0'))
    return base::Error(Errc::kBadSettings, "it seems to be UTF-16; save it as UTF-8");
  SectionParser parser;
  for (std::size_t number = 1; !text.empty(); ++number)
    if (!parser.add(with_plain_blanks(take_any_line(text))))
      return base::Error(Errc::kBadSettings,
                         "line " + std::to_string(number) + " is neither [PROFILE] nor NAME = VALUE below one");
  return std::move(parser.sections);
}

std::string Profile::operator[](std::string_view key) const {
  return setting(merged, key);
}

base::Result<AwsFiles> AwsFiles::read(const Variables& variable) {
  AwsFiles files;
  ETCDPP_ASSIGN(files.config, read_aws_file(variable, "AWS_CONFIG_FILE", "config"));
  ETCDPP_ASSIGN(files.credentials, read_aws_file(variable, "AWS_SHARED_CREDENTIALS_FILE", "credentials"));
  return files;
}

std::optional<Profile> AwsFiles::find(const std::string& name, Rules rules) const {
  Profile profile{.name = name};
  const bool in_credentials = inherit(profile.credentials, credentials, name);
  bool in_config = inherit(profile.config, config, "profile " + name);
  if (name == "default" && inherit(profile.config, config, name)) in_config = true;
  if (!in_credentials && !in_config) return std::nullopt;
  if (rules == Rules::kAll && in_credentials) inherit(profile.credentials, credentials, "DEFAULT");
  if (rules == Rules::kAll && in_config) inherit(profile.config, config, "DEFAULT");

  profile.merged = profile.credentials;
  profile.merged.insert(profile.config.begin(), profile.config.end());
  if (const auto services = config.find("services " + profile["services"]); services != config.end())
    for (const auto& [key, value] : services->second) profile.merged["services." + key] = value;
  return profile;
}

base::Result<Profile> AwsFiles::selected(const Variables& variable, Rules rules) const {
  const std::string name = variable("AWS_PROFILE");
  if (!name.empty() && name != "default") {
    if (auto profile = find(name, rules)) return *std::move(profile);
    return base::Error(Errc::kBadSettings, "AWS_PROFILE names " + base::go_quote(name) +
                                               ", which neither of AWS's files `credentials` and `config` has");
  }
  if (const std::string other = variable("AWS_DEFAULT_PROFILE"); name.empty() && !other.empty() && rules == Rules::kAll)
    if (auto profile = find(other, rules)) return *std::move(profile);
  return find("default", rules).value_or(Profile{.name = "default"});
}

std::string setting(const Section& section, std::string_view name) {
  const auto found = section.find(name);
  return found != section.end() ? found->second : "";
}

}  // namespace etcdpp::objects
