#pragma once

#include <array>
#include <cstddef>
#include <mutex>
#include <string_view>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/net/grpc_call.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

/// Sends calls to other members while this one applies nothing because its disk is full or its files are deleted.
///
/// Such a member stays reachable, so that it can say what is wrong. A client with several endpoints therefore goes on
/// giving it a share of its calls. It repeats a read elsewhere after Unavailable. But etcd's Go client repeats a write
/// only if the text is gRPC's own for a call that was never sent. So its writes get that text. If the same write comes
/// back again and again, the client has no other endpoint, and then gets the cause.
///
/// Threads: any. Limit: a table of fixed size remembers the writes, and one may push another out of it.
class Detour {
 public:
  /// The cause is told at this attempt. With three endpoints picked by chance, one of 3^8 writes gets that far.
  static constexpr unsigned kAttempts = 8;
  /// A later call with the same bytes is another write.
  static constexpr base::Duration kLongestPause = std::chrono::milliseconds(500);

  /// Whether the member serves this method all the same.
  static bool spares(std::string_view path, Errc cause);
  /// The answer to any other call. `go_client` tells whether it has the metadata `client-api-version`.
  net::Status answer(std::string_view path, std::string_view request, bool go_client, base::Instant now,
                     Errc cause = Errc::kDiskFull);

 private:
  struct Write {
    std::size_t hash = 0;
    unsigned attempts = 0;
    base::Instant seen{};
  };

  std::mutex mutex_;
  std::array<Write, 256> writes_ ETCDPP_GUARDED_BY(mutex_){};
};

}  // namespace etcdpp::server
