// Any bytes as a configuration file are read, or refused with a reason. The same holds for a time.

#include <cstdint>
#include <cstdlib>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/config/typed_time.h>

#include <config_file.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  etcdpp::config::Config config;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  std::vector<etcdpp::config::OldSetting> old;
  std::set<std::string> given;
  std::vector<etcdpp::config::IdleSetting> idle;
  const auto read = etcdpp::config::read_config_file(text, config, old, given, idle);
  for (const auto& setting : old) etcdpp::config::fault_of(setting);
  if (const auto rotation = etcdpp::config::parse_log_rotation(text); rotation && rotation->max_size_bytes == 0)
    std::abort();
  if (!read && read.error().context.empty()) std::abort();
  if (const auto time = etcdpp::config::parse_time("--since", text, 0); !time && time.error().context.empty())
    std::abort();
  return 0;
}
