#include <etcdpp/config/secrets.h>

#include <algorithm>
#include <utility>

#include <etcdpp/base/url_passwords.h>

namespace etcdpp::config {

std::string without_password(std::string_view flag, std::string_view value) {
  flag.remove_prefix(std::min(flag.find_first_not_of('-'), flag.size()));
  // Images and their scripts have variables of their own, such as ETCD_ROOT_PASSWORD.
  if (flag == "discovery-password" || (flag.starts_with("ETCD_") && flag.contains("PASS") && !flag.contains('=')))
    return "***";
  // Somebody may confuse the two keys of age.
  if (value.contains("AGE-SECRET-KEY-")) return "***";
  if (flag == "discovery-user" && value.contains(':')) return std::string(value.substr(0, value.find(':'))) + ":***";
  return base::without_url_passwords(value);
}

std::vector<std::string> without_passwords(const std::vector<std::string>& words) {
  std::vector<std::string> all;
  std::string_view before;
  for (const std::string& word : words) {
    // A value is the word after its flag, or follows it after "=".
    std::string shown = without_password(std::exchange(before, word), word);
    if (const std::size_t equals = shown.find('='); equals != std::string::npos)
      shown = shown.substr(0, equals + 1) + without_password(shown.substr(0, equals), shown.substr(equals + 1));
    all.push_back(std::move(shown));
  }
  return all;
}

}  // namespace etcdpp::config
