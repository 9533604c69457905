#include <etcdpp/credentials/token_options.h>

#include <algorithm>
#include <set>

#include <etcdpp/config/duration.h>
#include <etcdpp/credentials/errc.h>

namespace etcdpp::credentials {

namespace {

base::Error bad_option(const std::string& reason) {
  return {Errc::kBadTokenOptions, "--auth-token: " + reason};
}

base::Result<> set_jwt_option(TokenOptions& options, const std::string& name, const std::string& value) {
  if (name == "sign-method") {
    options.sign_method = value;
  } else if (name == "pub-key") {
    options.public_key_file = value;
  } else if (name == "priv-key") {
    options.private_key_file = value;
  } else if (name != "ttl") {
    options.ignored.push_back(name);
  } else if (!value.empty()) {
    const auto ttl = config::parse_go_duration(value);
    if (!ttl) return bad_option("ttl=" + value + " is not a duration such as 10m");
    options.ttl = *ttl;
  }
  return {};
}

}  // namespace

base::Result<TokenOptions> TokenOptions::parse(std::string_view text) {
  TokenOptions options;
  std::size_t comma = text.find(',');
  const std::string kind(text.substr(0, comma));
  if (kind == "simple") {
    options.kind = Kind::kSimple;
  } else if (kind == "jwt") {
    options.kind = Kind::kJwt;
  } else if (!kind.empty()) {
    return bad_option("\"" + kind + "\" is no kind of token; use simple or jwt");
  }
  std::set<std::string> seen;
  while (comma != std::string_view::npos) {
    text.remove_prefix(comma + 1);
    comma = text.find(',');
    const std::string option(text.substr(0, comma));
    if (std::ranges::count(option, '=') != 1) return bad_option("\"" + option + "\" has not the form NAME=VALUE");
    const std::string name = option.substr(0, option.find('='));
    if (!seen.insert(name).second) return bad_option(name + " is given twice");
    if (options.kind == Kind::kJwt) {
      ETCDPP_TRY(set_jwt_option(options, name, option.substr(name.size() + 1)));
    } else {
      options.ignored.push_back(name);
    }
  }
  return options;
}

}  // namespace etcdpp::credentials
