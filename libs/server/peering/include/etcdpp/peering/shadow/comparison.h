#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>

#include <etcdpp/raft/types.h>

namespace etcdpp::server {

/// The outcome of comparing one hash of a shadow with the voters' hashes of the same revisions.
struct ShadowComparison {
  enum class Verdict { kUndecided, kMatch, kDifference };
  Verdict verdict = Verdict::kUndecided;
  /// The hashes of the voters that were asked and had one.
  std::map<raft::NodeId, std::uint32_t> hashes{};
};

/// Asks as few of the `voters` as possible, in their order. If the first hash equals `own`, that is a match. Otherwise
/// a quorum decides, because that voter may be the corrupt one. `ask` returns nothing if a voter has no comparable
/// hash.
ShadowComparison compare_with_voters(std::uint32_t own, std::span<const raft::NodeId> voters,
                                     const std::function<std::optional<std::uint32_t>(raft::NodeId)>& ask);

/// What a shadow's comparisons have found so far. It is kept in `member/SHADOW`. A field is 0 until it is known.
struct ShadowRecord {
  std::uint64_t member_id = 0;
  std::uint64_t matches = 0;
  std::int64_t first_matched_revision = 0;
  std::int64_t matched_revision = 0;
  /// A Raft index that a matching hash included. The hash of a compaction has none.
  std::uint64_t matched_index = 0;
  std::int64_t matched_milliseconds = 0;  ///< since 1970
  std::int64_t differing_revision = 0;
  friend bool operator==(const ShadowRecord&, const ShadowRecord&) = default;
};

/// One line with the fields in decimal, and their CRC-32C. Decoding returns nothing for any other text.
std::string encode_shadow_record(const ShadowRecord& record);
std::optional<ShadowRecord> decode_shadow_record(const std::string& text);

}  // namespace etcdpp::server
