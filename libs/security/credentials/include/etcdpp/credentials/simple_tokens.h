#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/guarded.h>

namespace etcdpp::credentials {

/// The simple tokens that one member knows. Such a token is "PREFIX.INDEX": the member that has checked the password
/// puts a random prefix into the log, and every member adds the token when it applies that entry. It lives in memory
/// only, and expires at a member that has not seen it for `ttl`.
///
/// Threads: any. Limit: above `most` tokens, the one that was not used for longest is dropped; its client logs in
/// again.
class SimpleTokens {
 public:
  static constexpr std::size_t kMost = 200'000;
  explicit SimpleTokens(base::Duration ttl, std::size_t most = kMost) : ttl_(ttl), most_(most) {}

  /// Sixteen letters from the kernel's random bytes.
  static std::string new_prefix();
  /// The index of the log entry that makes `token`, or nothing if it has not the form of a token.
  static std::optional<std::uint64_t> entry_of(std::string_view token);

  /// Ignores a token that has not the right form, because a shorter prefix could be guessed.
  void add(std::string_view token, std::string_view user, base::Instant now);
  /// Also renews the token.
  std::optional<std::string> user_of(std::string_view token, base::Instant now);
  void remove_user(std::string_view user);
  void clear();
  std::size_t size() const;

 private:
  struct Token {
    std::string text;
    std::string user;
    base::Instant used;
  };
  using Tokens = std::list<Token>;

  const base::Duration ttl_;
  const std::size_t most_;
  mutable std::mutex mutex_;
  Tokens by_use_ ETCDPP_GUARDED_BY(mutex_);  // the last one was used last
  std::unordered_map<std::string_view, Tokens::iterator> by_text_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::credentials
