#include <etcdpp/objects/store.h>

#include <cstdlib>
#include <utility>

#include <etcdpp/base/go_quote.h>
#include <etcdpp/objects/errc.h>

#include "directory_store.h"
#include "s3/bucket_store.h"

namespace etcdpp::objects {

std::string environment_variable(const std::string& name) {
  const char* const value = std::getenv(name.c_str());
  return value != nullptr ? value : "";
}

base::Result<std::unique_ptr<Store>> open_store(const std::string& place, const StoreOptions& options) {
  if (!is_in_bucket(place)) return open_directory(place, options);
  ETCDPP_ASSIGN(Location location, parse_location(place));
  ETCDPP_ASSIGN(Settings settings, read_settings(options.variable));
  auto http = make_http(settings.ca_bundle);
  return open_bucket(std::move(location), std::move(settings), std::move(http), options);
}

base::Result<> check_name(std::string_view name) {
  const std::string enclosed = "/" + std::string(name) + "/";
  if (enclosed.contains("//") || enclosed.contains("/./") || enclosed.contains("/../") || name.contains('\0'))
    return base::Error(Errc::kBadName, base::go_quote(name) + " is not the name of an object");
  return {};
}

}  // namespace etcdpp::objects
