#include <etcdpp/objects/store.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include <etcdpp/base/go_quote.h>
#include <etcdpp/base/text.h>
#include <etcdpp/base/url_passwords.h>
#include <etcdpp/objects/errc.h>

#include "directory_store.h"
#include "s3/bucket_store.h"
#include "s3/text.h"

namespace etcdpp::objects {
namespace {

/// This includes mistyped URLs, and those with the quotes of an environment file still around them.
bool looks_like_url(std::string_view place) {
  if (place.starts_with("./")) return false;
  place.remove_prefix(std::min(place.find_first_not_of(" \t\"'"), place.size()));
  const std::string text = base::lower_case(place);
  for (const char* beginning : {"s3:", "s3//", "gs:", "arn:", "http:", "https:"})
    if (text.starts_with(beginning)) return true;
  return text.contains("://") || text.substr(0, text.find_first_of("/\\")).ends_with(':');
}

base::Result<> check_directory(const std::string& place, const StoreOptions& options) {
  if (!looks_like_url(place)) return {};
  const std::string shown = base::go_quote(base::url_without_secrets(place));
  const std::string advice =
      "For a bucket, write s3://BUCKET/PREFIX and put the server into AWS_ENDPOINT_URL. For a directory, write a plain "
      "path";
  if (!options.env->exists(place + '/'))
    return base::Error(Errc::kBadName, shown + " looks like a URL, but not like one of S3. " + advice);
  options.warn(shown + " looks like a URL, but is a local directory: this backup is lost with this machine. " + advice);
  return {};
}

}  // namespace

void print_warning(const std::string& text) {
  std::fprintf(stderr, "Warning: %s\n", text.c_str());
}

std::string environment_variable(const std::string& name) {
  const char* const value = std::getenv(name.c_str());
  return value != nullptr ? value : "";
}

base::Result<std::unique_ptr<Store>> open_store(const std::string& place, const StoreOptions& options) {
  if (!is_in_bucket(place)) {
    ETCDPP_TRY(check_directory(place, options));
    return open_directory(place, options);
  }
  ETCDPP_ASSIGN(Location location, parse_location(place));
  ETCDPP_ASSIGN(Settings settings, read_settings(options.variable));
  for (const std::string& warning : settings.warnings) options.warn(warning);
  auto http = make_http(settings.ca_bundle);
  return open_bucket(std::move(location), std::move(settings), std::move(http), options);
}

bool is_url(const std::string& place) {
  return is_in_bucket(place) || (place.contains("://") && !base::posix_env().exists(place));
}

base::Result<> check_name(std::string_view name) {
  const std::string enclosed = "/" + std::string(name) + "/";
  if (enclosed.contains("//") || enclosed.contains("/./") || enclosed.contains("/../") || name.contains('\0'))
    return base::Error(Errc::kBadName, base::go_quote(name) + " is not the name of an object");
  return {};
}

}  // namespace etcdpp::objects
