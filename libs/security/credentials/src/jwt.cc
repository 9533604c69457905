#include <etcdpp/credentials/jwt.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <limits>
#include <utility>

#include <nlohmann/json.hpp>

#include <etcdpp/base/base64.h>
#include <etcdpp/base/key_pipe.h>
#include <etcdpp/credentials/errc.h>

#include "signature.h"

namespace etcdpp::credentials {

namespace {

using Json = nlohmann::json;

constexpr std::size_t kLargestKeyFile = 1 << 20;
constexpr double kNever = std::numeric_limits<double>::infinity();

base::Result<std::string> read_key_file(base::Env& env, const std::string& path) {
  if (path.empty()) return std::string();
  if (base::is_pipe(path)) return base::read_key_pipe(path, kLargestKeyFile);
  ETCDPP_ASSIGN(const auto file, env.open(path, base::OpenMode::kReadOnly));
  std::string content(kLargestKeyFile + 1, '\0');
  ETCDPP_ASSIGN(const std::size_t size, file->read_at(0, content.data(), content.size()));
  if (size > kLargestKeyFile) return base::Error(std::make_error_code(std::errc::file_too_large), path);
  return content.substr(0, size);
}

/// The parts of a token are base64 with the alphabet for URLs, and without padding.
std::string encode_part(std::string_view bytes) {
  std::string text = base::base64(bytes);
  std::erase(text, '=');
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

bool decode_part(std::string_view text, std::string& bytes) {
  return text.find_first_of("+/=\r\n") == std::string_view::npos && base::decode_base64(text, bytes);
}

/// The result is no object if the part is malformed.
Json json_of_part(std::string_view text) {
  std::string bytes;
  return decode_part(text, bytes) ? Json::parse(bytes, nullptr, false) : Json();
}

/// A time in whole seconds. As in Go, 0 is the same as none. The result is empty if the claim is no number.
std::optional<double> time_claim(const Json& claims, const char* name, double absent) {
  const auto claim = claims.find(name);
  if (claim == claims.end()) return absent;
  if (!claim->is_number()) return std::nullopt;
  const auto seconds = claim->get<double>();
  return seconds == 0 ? absent : std::floor(seconds);
}

}  // namespace

Jwt::Jwt(Signature signature, base::Duration ttl)
    : signature_(std::make_unique<Signature>(std::move(signature))), ttl_(ttl) {}
Jwt::~Jwt() = default;

base::Result<std::shared_ptr<Jwt>> Jwt::load(const TokenOptions& options, base::Env& env) {
  const auto public_key = read_key_file(env, options.public_key_file);
  const auto private_key = read_key_file(env, options.private_key_file);
  if (!public_key) return base::Error(Errc::kBadTokenOptions, "--auth-token: pub-key: " + public_key.error().message());
  if (!private_key)
    return base::Error(Errc::kBadTokenOptions, "--auth-token: priv-key: " + private_key.error().message());
  return create(options.sign_method, *public_key, *private_key, options.ttl);
}

base::Result<std::shared_ptr<Jwt>> Jwt::create(std::string_view sign_method, std::string_view public_key,
                                               std::string_view private_key, base::Duration ttl) {
  ETCDPP_ASSIGN(Signature signature, Signature::create(sign_method, public_key, private_key));
  return std::shared_ptr<Jwt>(new Jwt(std::move(signature), ttl));
}

const std::vector<std::string>& Jwt::skipped() const {
  return signature_->skipped();
}

base::Result<std::string> Jwt::sign(const Claims& claims, std::int64_t now) {
  const std::int64_t expires = now + std::chrono::ceil<std::chrono::seconds>(ttl_).count();
  const Json header{{"alg", std::string(signature_->method())}, {"typ", "JWT"}};
  const Json body{{"exp", expires}, {"revision", claims.revision}, {"username", claims.user}};
  std::string token = encode_part(header.dump()) + '.';
  token += encode_part(body.dump(-1, ' ', false, Json::error_handler_t::replace));
  ETCDPP_ASSIGN(const std::string signature, signature_->sign(token));
  return token + '.' + encode_part(signature);
}

std::optional<Claims> Jwt::Content::at(std::int64_t now) const {
  const auto seconds = static_cast<double>(now);
  return seconds >= not_before && seconds < expires ? std::optional(claims) : std::nullopt;
}

bool Jwt::recall(std::string_view token, std::int64_t now, std::optional<Claims>& claims) {
  const std::lock_guard lock(mutex_);
  const Content* const content = genuine_.find(token);
  if (!content && !forged_.find(token)) return false;
  claims = content ? content->at(now) : std::nullopt;
  return true;
}

std::optional<Claims> Jwt::verify(std::string_view token, std::int64_t now) {
  if (std::optional<Claims> known; recall(token, now, known)) return known;
  std::optional<Content> content = read(token);
  const std::lock_guard lock(mutex_);
  if (content) return genuine_.add(token, *std::move(content)).at(now);
  forged_.add(token, {});
  return std::nullopt;
}

std::optional<Jwt::Content> Jwt::read(std::string_view token) const {
  if (std::ranges::count(token, '.') != 2) return std::nullopt;
  const std::size_t first = token.find('.'), second = token.rfind('.');
  std::string signature;
  if (!decode_part(token.substr(second + 1), signature) || !signature_->verify(token.substr(0, second), signature))
    return std::nullopt;

  const Json header = json_of_part(token.substr(0, first));
  const Json body = json_of_part(token.substr(first + 1, second - first - 1));
  if (!header.is_object() || !body.is_object()) return std::nullopt;
  const auto method = header.find("alg"), user = body.find("username"), revision = body.find("revision");
  if (method == header.end() || !method->is_string() || method->get<std::string>() != signature_->method())
    return std::nullopt;
  if (user == body.end() || !user->is_string() || revision == body.end() || !revision->is_number()) return std::nullopt;
  const auto number = revision->get<double>();
  const auto not_before = time_claim(body, "nbf", -kNever), expires = time_claim(body, "exp", kNever);
  if (number < 0 || number >= 0x1p64 || !not_before || !expires) return std::nullopt;
  return Content{{user->get<std::string>(), static_cast<std::uint64_t>(number)}, *not_before, *expires};
}

}  // namespace etcdpp::credentials
