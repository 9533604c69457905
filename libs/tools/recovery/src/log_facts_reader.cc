#include "log_facts_reader.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <etcdpp/base/crc32c.h>
#include <etcdpp/proto/wire.h>
#include <etcdpp/raft/conf_change_codec.h>

namespace etcdpp::recovery {

namespace {

/// Each member of a new or restored cluster writes the entries of this term itself. No leader has it.
constexpr raft::Term kFoundingTerm = 1;

/// The member that announces itself with this request (InternalRaftRequest.cluster_member_attr_set).
std::optional<std::uint64_t> announced_member(base::BytesView request) {
  constexpr std::uint32_t kMemberAttrSet = 1301;
  for (proto::WireReader outer(request); outer.next();) {
    if (outer.number() != kMemberAttrSet || !outer.is_bytes()) continue;
    for (proto::WireReader inner(outer.bytes()); inner.next();)
      if (inner.number() == 1 && inner.is_varint()) return inner.varint();
  }
  return std::nullopt;
}

/// A removal that somebody has asked for has the id of that request.
bool is_forced_removal(const raft::Entry& entry) {
  if (entry.type != raft::EntryType::kConfChange) return false;
  const auto change = raft::decode_conf_change(entry.data.view());
  return change && change->type == raft::ConfChangeType::kRemoveNode && change->id == 0;
}

}  // namespace

LogFactsReader::LogFactsReader(std::string path) {
  facts_.path = std::move(path);
}

void LogFactsReader::add(const wal::Record& record) {
  using enum wal::Interpreter::Meaning;
  const auto [meaning, entry, marker] = log_.add(record);
  if (const auto& owner = log_.metadata(); owner && meaning == kOwner) {
    facts_.member_id = owner->node_id;
    facts_.cluster_id = owner->cluster_id;
  }
  if (meaning == kHardState) add_state(log_.state());
  if (marker) add_marker(*marker, meaning == kReplacingMarker);
  if (entry && meaning == kOverwritingEntry) drop_from(entry->index);
  if (entry) add_entry(entry->copy());
}

LogFacts LogFactsReader::finish() {
  // Otherwise, the first leader's own entry comes before the first snapshot.
  facts_.restored = first_marker_ > 0 && (first_normal_ == 0 || first_marker_ < first_normal_);
  return std::move(facts_);
}

void LogFactsReader::add_state(const raft::HardState& state) {
  facts_.commit = state.commit;
  const bool voted_for_other = state.vote != raft::kNone && state.vote != facts_.member_id;
  if (has_beginning_ && facts_.first_term == 0 && state.term > kFoundingTerm && (has_met_leader_ || voted_for_other))
    facts_.first_term = state.term;
}

void LogFactsReader::add_marker(const wal::SnapshotMarker& marker, bool replaces) {
  if (marker.index == 0) {
    has_beginning_ = true;
    return;
  }
  if (first_marker_ == 0) first_marker_ = marker.index;
  has_met_leader_ |= marker.term > kFoundingTerm;
  const auto end = facts_.end();
  if (!end || end->index <= facts_.commit || marker.index <= facts_.commit) return;
  if (facts_.term_of(marker.index) == 0)
    facts_.unconfirmed.push_back({facts_.commit + 1, end->index});
  else if (replaces)
    drop_from(facts_.commit + 1);
}

void LogFactsReader::add_entry(const raft::Entry& entry) {
  const Place place{entry.term, entry.index};
  auto& runs = facts_.runs;
  if (!runs.empty() && runs.back().last + 1 == place.index && runs.back().term == place.term)
    runs.back().last = place.index;
  else
    runs.push_back({place.index, place.index, place.term});
  has_met_leader_ |= entry.term > kFoundingTerm;

  const bool is_normal = entry.type == raft::EntryType::kNormal;
  // The programs may spell the first changes of members differently.
  runs.back().checksums.push_back(is_normal || entry.term > kFoundingTerm ? base::crc32c(0, entry.data.view()) : 0);
  if (is_normal) {
    if (first_normal_ == 0) first_normal_ = place.index;
    if (const auto member = announced_member(entry.data.view())) facts_.announcements.push_back({place, *member});
  } else if (const auto changes = raft::decode_conf_change(entry)) {
    for (const auto& change : changes->changes)
      facts_.changes.push_back({place, change.type, change.node_id, is_forced_removal(entry)});
  }
}

void LogFactsReader::drop_from(raft::Index index) {
  if (const raft::Term term = facts_.term_of(index); term != 0) facts_.replaced.push_back({term, index});
  auto& runs = facts_.runs;
  while (!runs.empty() && runs.back().first >= index) runs.pop_back();
  if (!runs.empty() && runs.back().last >= index) {
    runs.back().last = index - 1;
    runs.back().checksums.resize(index - runs.back().first);
  }
  const auto is_dropped = [index](const auto& event) { return event.place.index >= index; };
  std::erase_if(facts_.changes, is_dropped);
  std::erase_if(facts_.announcements, is_dropped);
  std::erase_if(facts_.unconfirmed, [index](const IndexRange& range) { return range.first >= index; });
  for (IndexRange& range : facts_.unconfirmed) range.last = std::min(range.last, index - 1);
}

}  // namespace etcdpp::recovery
