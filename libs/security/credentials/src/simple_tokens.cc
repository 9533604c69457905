#include <etcdpp/credentials/simple_tokens.h>

#include <charconv>
#include <limits>

#include "kernel_random.h"

namespace etcdpp::credentials {

namespace {
constexpr std::size_t kPrefixSize = 16;
}

std::string SimpleTokens::new_prefix() {
  static constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  std::string prefix;
  while (prefix.size() < kPrefixSize) {
    for (const char byte : kernel_random(2 * kPrefixSize)) {
      // Numbers without a letter are skipped, so that all letters are equally likely.
      const std::size_t number = static_cast<unsigned char>(byte) % 64;
      if (number < kLetters.size() && prefix.size() < kPrefixSize) prefix += kLetters[number];
    }
  }
  return prefix;
}

std::optional<std::uint64_t> SimpleTokens::entry_of(std::string_view token) {
  if (token.find('.') != kPrefixSize) return std::nullopt;
  const char* const end = token.data() + token.size();
  std::uint64_t before = 0;
  const auto parsed = std::from_chars(token.data() + kPrefixSize + 1, end, before);
  if (parsed.ec != std::errc() || parsed.ptr != end || before == std::numeric_limits<std::uint64_t>::max())
    return std::nullopt;
  return before + 1;  // as in etcd, a token names the index before its entry
}

void SimpleTokens::add(std::string_view token, std::string_view user, base::Instant now) {
  const std::lock_guard lock(mutex_);
  if (!entry_of(token) || by_text_.contains(token)) return;
  // Two expired tokens go for each new one, so that no login has to remove thousands.
  for (int i = 0; i < 2 && !by_use_.empty() && (by_use_.size() >= most_ || now - by_use_.front().used > ttl_); ++i) {
    by_text_.erase(by_use_.front().text);
    by_use_.pop_front();
  }
  const auto added = by_use_.insert(by_use_.end(), {std::string(token), std::string(user), now});
  by_text_.emplace(added->text, added);
}

std::optional<std::string> SimpleTokens::user_of(std::string_view token, base::Instant now) {
  const std::lock_guard lock(mutex_);
  const auto found = by_text_.find(token);
  if (found == by_text_.end() || now - found->second->used > ttl_) return std::nullopt;
  found->second->used = now;
  by_use_.splice(by_use_.end(), by_use_, found->second);
  return found->second->user;
}

void SimpleTokens::remove_user(std::string_view user) {
  const std::lock_guard lock(mutex_);
  for (auto token = by_use_.begin(); token != by_use_.end();) {
    if (token->user != user) {
      ++token;
      continue;
    }
    by_text_.erase(token->text);
    token = by_use_.erase(token);
  }
}

void SimpleTokens::clear() {
  const std::lock_guard lock(mutex_);
  by_text_.clear();
  by_use_.clear();
}

std::size_t SimpleTokens::size() const {
  const std::lock_guard lock(mutex_);
  return by_use_.size();
}

}  // namespace etcdpp::credentials
