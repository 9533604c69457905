#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include <etcdpp/auth/logins.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>
#include <etcdpp/credentials/jwt.h>
#include <etcdpp/credentials/login_cache.h>
#include <etcdpp/credentials/simple_tokens.h>
#include <etcdpp/credentials/slow_work.h>
#include <etcdpp/net/executor.h>

namespace etcdpp::server {

/// What one member keeps about tokens and passwords, as --auth-token, --auth-token-ttl and --bcrypt-cost say. Nothing
/// of it is stored. Apply tells it of logins and changed users; the Gate and the AuthService use it.
///
/// Threads: any. Ownership: it must outlive the member. Call stop() while the I/O threads still run.
class Keyring final : public auth::Logins {
 public:
  /// Reads the keys of JWTs. The error says what is wrong with --auth-token.
  static base::Result<std::unique_ptr<Keyring>> open(const config::Config& config, base::Env& env,
                                                     const base::Clock& clock, base::Logger& logger);

  /// At most one of these two is not null. If both are, users come only from certificates.
  credentials::SimpleTokens* simple_tokens() const { return simple_tokens_.get(); }
  const std::shared_ptr<credentials::Jwt>& jwt() const { return jwt_; }

  const std::shared_ptr<credentials::LoginCache>& login_cache() const { return login_cache_; }
  unsigned bcrypt_cost() const { return bcrypt_cost_; }

  /// Runs `work` in the pool; it must own all that it uses. `then` runs in `home` afterwards, or gets kTooManyRequests
  /// if the lane is full. It never runs during this function.
  void run(credentials::SlowWork::Lane lane, std::move_only_function<void()> work, net::Executor& home,
           std::move_only_function<void(base::Result<>)> then);
  /// Drops the work that has not ended.
  void stop() { slow_work_.stop(); }

  void begin(std::string_view user, std::string_view simple_token) override;
  void end_of_user(std::string_view user) override;
  void end_all() override;

 private:
  explicit Keyring(const base::Clock& clock);

  const base::Clock& clock_;
  std::unique_ptr<credentials::SimpleTokens> simple_tokens_;
  std::shared_ptr<credentials::Jwt> jwt_;
  const std::shared_ptr<credentials::LoginCache> login_cache_ = std::make_shared<credentials::LoginCache>();
  unsigned bcrypt_cost_;
  credentials::SlowWork slow_work_;
};

}  // namespace etcdpp::server
