#include <etcdpp/api/call/keyring.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include <etcdpp/base/processors.h>
#include <etcdpp/credentials/passwords.h>
#include <etcdpp/credentials/token_options.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

/// The jobs that may wait in each lane of the pool. At the default cost, one thread needs a minute for so many
/// passwords.
constexpr std::size_t kMaxWaitingCredentials = 1024;

base::Duration ttl_of_simple_tokens(const config::Config& config) {
  constexpr std::uint64_t kDefault = 300, kCentury = 3'155'760'000;
  const std::uint64_t seconds = config.auth_token_ttl_seconds;
  return std::chrono::seconds(seconds == 0 ? kDefault : std::min(seconds, kCentury));
}

}  // namespace

Keyring::Keyring(const base::Clock& clock)
    : clock_(clock),
      bcrypt_cost_(credentials::kDefaultCost),
      slow_work_(std::clamp(base::usable_processors() / 2, 1u, 4u), kMaxWaitingCredentials) {}

base::Result<std::unique_ptr<Keyring>> Keyring::open(const config::Config& config, base::Env& env,
                                                     const base::Clock& clock, base::Logger& logger) {
  using Kind = credentials::TokenOptions::Kind;
  std::unique_ptr<Keyring> keyring(new Keyring(clock));
  ETCDPP_ASSIGN(const auto options, credentials::TokenOptions::parse(config.auth_token));
  if (!options.ignored.empty()) logger.warn("--auth-token has options without effect", {{"options", options.ignored}});
  if (options.kind == Kind::kSimple)
    keyring->simple_tokens_ = std::make_unique<credentials::SimpleTokens>(ttl_of_simple_tokens(config));
  if (options.kind == Kind::kJwt) {
    ETCDPP_ASSIGN(keyring->jwt_, credentials::Jwt::load(options, env));
    for (const std::string& part : keyring->jwt_->skipped())
      logger.warn("a part of a file of --auth-token cannot be used", {{"detail", part}});
  }
  if (config.bcrypt_cost >= credentials::kLeastCost && config.bcrypt_cost <= credentials::kLargestCost) {
    keyring->bcrypt_cost_ = static_cast<unsigned>(config.bcrypt_cost);
  } else {
    logger.warn("--bcrypt-cost must be from 4 to 31; using 10", {{"given-cost", config.bcrypt_cost}});
  }
  return keyring;
}

void Keyring::run(credentials::SlowWork::Lane lane, std::move_only_function<void()> work, net::Executor& home,
                  std::move_only_function<void(base::Result<>)> then) {
  // If the pool refuses the job, it has destroyed it, so `then` is shared.
  const auto shared = std::make_shared<decltype(then)>(std::move(then));
  const auto answer = [shared, &home](base::Result<> outcome) {
    home.post([then = std::move(*shared), outcome = std::move(outcome)]() mutable { then(std::move(outcome)); });
  };
  if (!slow_work_.run(lane, {std::move(work), [answer] { answer({}); }})) answer(base::Error(Errc::kTooManyRequests));
}

void Keyring::begin(std::string_view user, std::string_view simple_token) {
  if (simple_tokens_) simple_tokens_->add(simple_token, user, clock_.now());
}

void Keyring::end_of_user(std::string_view user) {
  if (simple_tokens_) simple_tokens_->remove_user(user);
}

void Keyring::end_all() {
  if (simple_tokens_) simple_tokens_->clear();
  login_cache_->clear();
}

}  // namespace etcdpp::server
