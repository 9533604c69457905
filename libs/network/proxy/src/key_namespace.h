#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace etcdpp::proxy {

/// The prefix of --namespace. It is put before the keys of requests, and taken off those of answers. The names of locks
/// and elections count as keys. The permissions of roles do not. Pure.
class KeyNamespace {
 public:
  explicit KeyNamespace(std::string prefix) : prefix_(std::move(prefix)) {}

  /// Changes a message in place. The result is false if the message is malformed.
  using Rewrite = bool (*)(const KeyNamespace& keys, std::string& message);
  /// Each is null if the messages stay as they are.
  struct Rewrites {
    Rewrite request = nullptr;
    Rewrite response = nullptr;
  };
  /// For any method but Watch.
  Rewrites rewrites_of(std::string_view path) const;

  const std::string& prefix() const { return prefix_; }
  /// Adds the prefix. An empty key stays empty, so that the member rejects it.
  void enter(std::string& key) const;
  /// Adds the prefix to a range. An open-ended range is limited to the end of the namespace.
  void enter(std::string& key, std::string& range_end) const;
  /// Strips the prefix. Returns false if the key is not in the namespace.
  bool leave(std::string& key) const;

 private:
  const std::string prefix_;
};

/// The end of the range of all keys that begin with `prefix`.
std::string prefix_end(std::string prefix);

}  // namespace etcdpp::proxy
