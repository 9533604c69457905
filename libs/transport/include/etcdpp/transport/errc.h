#pragma once

#include <system_error>

namespace etcdpp::transport {

/// Why a message or a snapshot from another member was refused, or why one could not be delivered to another member.
enum class Errc {
  kMalformed = 1,
  kTooLarge,
  kWrongRecipient,
  kRemovedSender,
  kOverloaded,
  kSnapshotUnderway,
  kAborted,
};

std::error_code make_error_code(Errc);

}  // namespace etcdpp::transport

template <>
struct std::is_error_code_enum<etcdpp::transport::Errc> : std::true_type {};
