// Any bytes as a configuration file are read, or refused with a reason.

#include <cstdint>
#include <cstdlib>
#include <string_view>

#include <config_file.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  etcdpp::config::Config config;
  const auto read = etcdpp::config::read_config_file({reinterpret_cast<const char*>(data), size}, config);
  if (!read && read.error().context.empty()) std::abort();
  return 0;
}
