#include <etcdpp/peering/shadow/comparison.h>

#include <sstream>

#include <fmt/format.h>

#include <etcdpp/base/crc32c.h>

namespace etcdpp::server {

ShadowComparison compare_with_voters(std::uint32_t own, std::span<const raft::NodeId> voters,
                                     const std::function<std::optional<std::uint32_t>(raft::NodeId)>& ask) {
  ShadowComparison result;
  std::map<std::uint32_t, std::size_t> votes;
  for (const raft::NodeId id : voters) {
    const std::optional<std::uint32_t> hash = ask(id);
    if (!hash) continue;
    result.hashes[id] = *hash;
    const bool has_quorum = ++votes[*hash] > voters.size() / 2;
    if (has_quorum || (*hash == own && result.hashes.size() == 1)) {
      result.verdict = *hash == own ? ShadowComparison::Verdict::kMatch : ShadowComparison::Verdict::kDifference;
      break;
    }
  }
  return result;
}

std::string encode_shadow_record(const ShadowRecord& record) {
  const std::string fields = fmt::format("{} {} {} {} {} {} {}", record.member_id, record.matches,
                                         record.first_matched_revision, record.matched_revision, record.matched_index,
                                         record.matched_milliseconds, record.differing_revision);
  return fmt::format("{} {}\n", fields, base::crc32c(0, fields));
}

std::optional<ShadowRecord> decode_shadow_record(const std::string& text) {
  ShadowRecord record;
  std::istringstream fields(text);
  fields >> record.member_id >> record.matches >> record.first_matched_revision >> record.matched_revision >>
      record.matched_index >> record.matched_milliseconds >> record.differing_revision;
  return encode_shadow_record(record) == text ? std::optional(record) : std::nullopt;
}

}  // namespace etcdpp::server
