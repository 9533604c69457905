#include <etcdpp/config/etcd_service.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <etcdpp/base/text.h>
#include <etcdpp/config/flags.h>

namespace etcdpp::config {

namespace {

using ServiceVariables = std::map<std::string, std::string, std::less<>>;

/// Takes everything up to the next of the `ends` that is neither quoted nor escaped, and returns it without its quotes.
std::string take_unquoted(std::string_view& text, std::string_view ends) {
  std::string value;
  char quote = 0;
  while (!text.empty()) {
    const char c = text.front();
    text.remove_prefix(1);
    if (c == '\\' && quote != '\'' && !text.empty()) {
      if (text.front() != '\n') value += text.front();
      text.remove_prefix(1);
    } else if (quote == 0 && ends.contains(c)) {
      break;
    } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else {
      value += c;
    }
  }
  return value;
}

/// The syntax is that of systemd's EnvironmentFile. Debian's script for init also allows `export`.
void read_service_variables(std::string_view text, ServiceVariables& variables) {
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of("=\n"), text.size());
    std::string_view name = base::trimmed(text.substr(0, end));
    if (name.starts_with("export ")) name = base::trimmed(name.substr(name.find(' ')));
    if (name.starts_with('#') || name.starts_with(';') || !text.substr(end).starts_with('=')) {
      text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
      continue;
    }
    text.remove_prefix(end + 1);
    variables[std::string(name)] = base::trimmed(take_unquoted(text, "\n"));
  }
}

/// Gives the flags that decide on the directory to their variables. Others may be unknown to this program.
void read_service_flags(std::string_view text, ServiceVariables& variables) {
  std::vector<std::string> words;
  while (!text.empty()) {
    if (std::string word = take_unquoted(text, " \t\n"); !word.empty()) words.push_back(std::move(word));
  }
  const std::map<std::string_view, std::string> deciding{
      {"name", "ETCD_NAME"}, {"data-dir", "ETCD_DATA_DIR"}, {"config-file", "ETCD_CONFIG_FILE"}};
  for (std::size_t i = 0; i < words.size(); ++i) {
    std::string_view word = words[i];
    if (!word.starts_with('-')) continue;
    word.remove_prefix(word.starts_with("--") ? 2 : 1);
    const std::size_t equals = word.find('=');
    const auto flag = deciding.find(word.substr(0, equals));
    if (flag == deciding.end()) continue;
    if (equals != std::string_view::npos) {
      variables[flag->second] = word.substr(equals + 1);
    } else if (i + 1 < words.size()) {
      variables[flag->second] = words[++i];
    }
  }
}

}  // namespace

std::string data_dir_of_etcd_service(std::string_view defaults, base::Env& files) {
  ServiceVariables variables{{"ETCD_NAME", "default"}, {"ETCD_DATA_DIR", "/var/lib/etcd/default"}};
  read_service_variables(defaults, variables);
  read_service_flags(std::string(variables["DAEMON_ARGS"]), variables);
  Config config;
  config.name = variables["ETCD_NAME"];
  config.data_dir = variables["ETCD_DATA_DIR"];
  if (const std::string& file = variables["ETCD_CONFIG_FILE"]; !file.empty()) {
    const std::vector<std::string> arguments{"--config-file", file};
    config = parse_command_line("etcd", arguments, {}, files).config;
  }
  // A service runs in the root directory.
  const std::string directory = config.effective_data_dir();
  return directory.starts_with('/') ? directory : "/" + directory;
}

}  // namespace etcdpp::config
