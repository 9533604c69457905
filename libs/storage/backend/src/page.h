#pragma once

#include <cstddef>
#include <cstdint>

namespace etcdpp::backend {

// The numbers of LMDB's file format that the page reader needs.
inline constexpr std::size_t kPageHead = 16;
inline constexpr std::size_t kNodeHead = 8;
inline constexpr std::size_t kTreeRecordSize = 48;
inline constexpr std::size_t kTreeFlagsAt = 4;
inline constexpr std::size_t kTreeRootAt = 40;
inline constexpr std::uint64_t kNoPage = ~std::uint64_t{0};
inline constexpr std::size_t kDeepestTree = 32;

// A meta page contains, after its header: magic number, version, address and size of the memory map, two trees, the
// last page, the transaction.
inline constexpr std::uint32_t kMagic = 0xBEEFC0DE;
inline constexpr std::uint32_t kVersion = 1;
inline constexpr std::size_t kMetaVersionAt = 4;
inline constexpr std::size_t kMetaMapSizeAt = 16;
// LMDB also stores the page size here, in the first four bytes.
inline constexpr std::size_t kMetaFreeTreeAt = 24;
inline constexpr std::size_t kMetaMainTreeAt = kMetaFreeTreeAt + kTreeRecordSize;
inline constexpr std::size_t kMetaLastPageAt = kMetaMainTreeAt + kTreeRecordSize;
inline constexpr std::size_t kMetaTransactionAt = kMetaLastPageAt + 8;
inline constexpr std::size_t kMetaSize = kMetaTransactionAt + 8;
inline constexpr std::uint64_t kSmallestPage = 512;
inline constexpr std::uint64_t kLargestPage = 32768;
// New files have pages of this size on every kernel.
inline constexpr std::uint64_t kUsualPageSize = 4096;

// LMDB's handle for its main tree, which lists the named trees and their root pages.
inline constexpr unsigned kMainTree = 1;

inline constexpr std::uint16_t kBranchPage = 0x01;
inline constexpr std::uint16_t kLeafPage = 0x02;
inline constexpr std::uint16_t kOverflowPage = 0x04;
inline constexpr std::uint16_t kMetaPage = 0x08;
// Flags for the process that wrote the page. A reader ignores them.
inline constexpr std::uint16_t kKeepFlags = 0x10 | 0x4000 | 0x8000;

inline constexpr std::uint16_t kBigData = 0x01;
inline constexpr std::uint16_t kSubTree = 0x02;

// A flag of a tree: its keys are numbers.
inline constexpr std::uint16_t kIntegerKey = 0x08;
inline constexpr std::uint16_t kStandsAlone = 0x4000;

}  // namespace etcdpp::backend
