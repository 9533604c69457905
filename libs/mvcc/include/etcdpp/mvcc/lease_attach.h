#pragma once

#include <cstdint>

#include <etcdpp/base/bytes.h>

namespace etcdpp::mvcc {

/// The store uses this interface to attach keys to leases. The server connects it to the lessor.
///
/// Threads: the apply loop calls it within WriteTxn and Store::restore.
class LeaseAttach {
 public:
  virtual ~LeaseAttach() = default;

  /// Attaches `key` to `lease`, which is never 0, and detaches the key from any other lease. Returns false if the lease
  /// is unknown. That happens only to a stored row whose lease is missing: in a restore, or in a put that keeps it.
  virtual bool attach(std::int64_t lease, base::BytesView key) = 0;
  /// Detaches `key` from its lease, if it has one.
  virtual void detach(base::BytesView key) = 0;
};

}  // namespace etcdpp::mvcc
