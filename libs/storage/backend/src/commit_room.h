#pragma once

#include <cstdint>

#include "row_parts.h"

namespace etcdpp::backend {

/// The size of what a transaction may write in addition to its rows: copied branches and leaves, and the free list.
inline constexpr std::uint64_t kTransactionSlack = 1U << 20;
/// Deletions copy one leaf for every few rows. Buffers leave this space to them, so that a compaction works on a full
/// disk.
inline constexpr std::uint64_t kDeletionSlack = 4U << 20;

/// The room that must be in the file before a buffer of this size is committed.
constexpr std::uint64_t room_for_commit(std::uint64_t buffer_bytes) {
  return most_written(buffer_bytes) + kTransactionSlack + kDeletionSlack;
}

}  // namespace etcdpp::backend
