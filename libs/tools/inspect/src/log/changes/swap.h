#pragma once

#include <cstdint>
#include <optional>

#include "log/entries/request_parts.h"

namespace etcdpp::inspect::log {

/// A transaction that puts or deletes one key if it has the expected mod revision, and otherwise writes nothing.
/// Kubernetes' API server writes all objects this way.
struct CompareAndSwap {
  base::BytesView key;
  /// 0 means that the key must not exist.
  std::int64_t expected = 0;
  /// It is empty for a deletion.
  std::optional<Put> put{};
  /// The bytes of the put or deletion.
  base::BytesView operation{};
};
std::optional<CompareAndSwap> read_swap(const EntryView& entry);

/// Whether the value begins like one that the API server has encoded or encrypted.
bool is_kubernetes_value(base::BytesView value);
/// A hash of `metadata.uid` if the value is a Kubernetes object in protobuf, and otherwise 0.
std::uint64_t uid_hash(base::BytesView value);

}  // namespace etcdpp::inspect::log
