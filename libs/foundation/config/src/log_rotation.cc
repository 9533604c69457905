#include <etcdpp/config/log_rotation.h>

#include <algorithm>
#include <cctype>
#include <string>

#include <nlohmann/json.hpp>

#include <etcdpp/base/text.h>
#include <etcdpp/config/errc.h>

namespace etcdpp::config {

base::Result<LogRotation> parse_log_rotation(std::string_view json) {
  // Larger numbers mean the same, and would overflow.
  constexpr std::uint64_t kLargest = 1'000'000'000;
  const auto invalid = [](const std::string& why) {
    return base::Error(Errc::kInvalidConfig, "invalid log rotation config: " + why);
  };
  const auto document = nlohmann::json::parse(json, nullptr, false);
  if (document.is_discarded()) {
    return base::Error(Errc::kInvalidConfig,
                       "improperly formatted log rotation config: --log-rotation-config-json is not JSON");
  }
  if (!document.is_object() && !document.is_null()) return invalid("it must be a JSON object");
  LogRotation rotation;
  for (auto entry = document.begin(); entry != document.end(); ++entry) {
    if (entry->is_null()) continue;
    const std::string key = base::lower_case(entry.key());
    if (key == "localtime" || key == "compress") {
      if (!entry->is_boolean()) return invalid(key + " must be true or false");
      (key == "compress" ? rotation.compress : rotation.local_time) = entry->get<bool>();
    } else if (key == "maxsize" || key == "maxage" || key == "maxbackups") {
      if (!entry->is_number_integer()) return invalid(key + " must be a whole number");
      if (key == "maxsize" && !entry->is_number_unsigned()) return invalid("maxsize must not be negative");
      const std::uint64_t number = entry->is_number_unsigned() ? std::min(entry->get<std::uint64_t>(), kLargest) : 0;
      if (key == "maxage") rotation.max_age_days = static_cast<std::int64_t>(number);
      if (key == "maxbackups") rotation.max_backups = static_cast<std::int64_t>(number);
      if (key == "maxsize" && number != 0) rotation.max_size_bytes = number << 20U;
    }
  }
  return rotation;
}

}  // namespace etcdpp::config
