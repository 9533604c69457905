#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/net/certificates.h>

#include "dial/host_lookups.h"

namespace etcdpp::net {

/// Finds out whether a client connects from where its certificate says, as etcd does for peers. A certificate without
/// names and addresses passes. Otherwise it must have the address, or a name that resolves to the address, or a name
/// that the address resolves to. Only in the last case does a wildcard count, for any number of labels.
///
/// Nothing is cached, because the names of new pods appear late. Threads: the I/O thread.
class AddressCheck final : private HostLookups::Waiter {
 public:
  /// `refusal` is empty if the check has passed. The function may destroy this object.
  using Done = std::move_only_function<void(std::optional<std::string> refusal)>;

  AddressCheck(IoThread& io, Certificate certificate, std::string address, Done done);
  ~AddressCheck();
  AddressCheck(const AddressCheck&) = delete;
  AddressCheck& operator=(const AddressCheck&) = delete;

  /// Calls `done` once. It does so at once if no name has to be looked up.
  void start();

 private:
  /// Each lookup takes a thread.
  static constexpr std::size_t kMaxLookups = 8;

  void on_addresses(const HostAddresses& found) override;
  bool confirms(const HostAddresses& found) const;
  void ask_more();
  void finish(std::optional<std::string> mismatch);

  HostLookups& lookups_;
  const Certificate certificate_;
  const std::string address_;
  Done done_;
  std::size_t next_name_ = 0;
  std::size_t open_lookups_ = 0;
};

}  // namespace etcdpp::net
