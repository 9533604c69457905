#pragma once

#include <cstdint>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/bolt/sha256.h>

namespace etcdpp::recovery {

/// Checks the stream of Maintenance.Snapshot while it arrives: it is a bbolt database, followed by the SHA-256 of it.
class ArrivingHash {
 public:
  void add(base::BytesView bytes);
  /// Call it once, at the end. Errors: kNotASnapshot and kWrongHash.
  base::Result<> check();

 private:
  std::uint64_t size_ = 0;
  bolt::Sha256 sha_;
  /// The newest bytes, up to the size of a digest. They are not hashed yet, because they may be the digest.
  base::Bytes tail_;
};

}  // namespace etcdpp::recovery
