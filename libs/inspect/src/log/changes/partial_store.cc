#include "partial_store.h"

#include <algorithm>

namespace etcdpp::inspect::log {

void PartialStore::report_to(const KeySelector& keys, Report report) {
  selector_ = &keys;
  report_ = std::move(report);
  // The deletion of a range reports only the keys that have a state.
  if (!keys.prefix) state_of(keys.key);
}

void PartialStore::start_empty() {
  keys_.clear();
  revision_ = Between::exactly(1);
  complete_since_ = 1;
  exact_ = true;
}

void PartialStore::reach_database() {
  const StoredRows& stored = *in_.database;
  revision_ = Between::exactly(stored.facts().revision);
  leases_.clear();
  load_keys(revision_.least);
  for (const std::uint64_t id : stored.leases()) assume_lease(id);
  compacted_ = stored.witness().compacted();
  alarms_ = stored.alarms();
  users_ = LoggedUsers(stored.facts().users);
  exact_ = true;
}

// Compares the deduced keys with those that the database has at a revision, and continues with the latter.
void PartialStore::load_keys(std::int64_t revision) {
  const auto& stored = in_.database->keys();
  for (const auto& each : keys_) {
    const KeyKnowledge& known = state_of(each.first).numbers;
    const auto found = stored.find(each.first);
    const StoredRows::Row* const row = found == stored.end() ? nullptr : found->second.at(revision);
    const bool exists = row != nullptr && row->version != 0;
    if (!known.version.holds(exists ? row->version : 0) || !known.modified.holds(exists ? row->at.main : 0))
      in_.proofs.contradict();
    const Clues& clues = clues_of(each.first);
    if (!exists && clues.sole_deletion.index != 0) in_.proofs.prove(clues.sole_deletion);
    if (!exists && clues.last_put.index != 0) in_.proofs.disprove(clues.last_put);
  }
  keys_.clear();
  clues_.clear();
  for (auto& each : leases_) each.second.keys.clear();
  for (const auto& [name, key] : stored) {
    const StoredRows::Row* const row = key.at(revision);
    if (row == nullptr || row->version == 0) continue;
    const KeyKnowledge numbers{Between::exactly(row->created), Between::exactly(row->at.main),
                               Between::exactly(row->version), Between::exactly(row->lease), std::nullopt};
    keys_.emplace_hint(keys_.end(), name, State{numbers, row->at});
    if (row->lease == 0) continue;
    Lease& lease = lease_of(static_cast<std::uint64_t>(row->lease));
    lease.exists = Answer::kYes;
    lease.keys.insert(name);
  }
  complete_since_ = revision;
}

PartialStore::State& PartialStore::state_of(base::BytesView key) {
  auto found = keys_.find(key);
  if (found == keys_.end()) {
    KeyKnowledge initial;
    initial.created.most = initial.modified.most = in_.proofs.max_initial_revision();
    found = keys_.emplace(key, State{knows_all_in(key, {}) ? KeyKnowledge::absent() : initial}).first;
  }
  State& state = found->second;
  if (complete_since_ != 0) return state;
  // Any revocation may have deleted a key that got its lease before the WAL begins.
  Clues& clues = clues_of(key);
  const bool revoked = std::exchange(clues.revocations, revocations_) != revocations_;
  if (revoked && state.numbers.lease.most == Between::kLargest) {
    state.numbers = state.numbers.or_else(KeyKnowledge::absent());
    clues.sole_deletion = {};
    if (!clues.after_last_put.numbers.lease.exact()) clues.last_put = {};
  }
  return state;
}

PartialStore::Clues& PartialStore::clues_of(base::BytesView key) {
  auto found = clues_.find(key);
  if (found == clues_.end()) found = clues_.emplace(key, Clues{.puts = PutCandidates(complete_since_)}).first;
  return found->second;
}

PartialStore::Lease& PartialStore::lease_of(std::uint64_t id) {
  return leases_.try_emplace(id, Lease{.exists = exact_ || id == 0 ? Answer::kNo : Answer::kMaybe}).first->second;
}

std::vector<base::Bytes> PartialStore::keys_in(base::BytesView key, base::BytesView end) const {
  if (end.empty()) return {base::Bytes(key)};
  std::vector<base::Bytes> names;
  for (auto at = keys_.lower_bound(key); at != keys_.end() && Range{key, end}.includes(at->first); ++at)
    if (at->second.numbers.exists() != Answer::kNo) names.push_back(at->first);
  return names;
}

bool PartialStore::knows_all_in(base::BytesView key, base::BytesView end) const {
  return complete_since_ != 0 || std::ranges::any_of(cleared_, [&](const auto& cleared) {
           const Range range{cleared.first, cleared.second};
           return range.includes(key) && (end.empty() || end == range.end || (end > key && range.includes(end)));
         });
}

std::optional<base::BytesView> PartialStore::value_of(const State& state) {
  if (const auto* logged = std::get_if<LoggedValue>(&state.value))
    return in_.log.bytes_at(logged->position, logged->size);
  const auto* row = std::get_if<mvcc::Revision>(&state.value);
  if (row == nullptr) return std::nullopt;
  auto value = in_.database->value_at(*row);
  if (!value) {
    status_ = value.error();
    return std::nullopt;
  }
  value_ = *std::move(value);
  return base::BytesView(value_);
}

OperationId PartialStore::id_of(base::BytesView operation) const {
  return {request_.entry->index, static_cast<std::uint32_t>(operation.data() - request_.entry->data.data())};
}

base::Result<> PartialStore::apply(const EntryView& entry, const char* doubt) {
  if (!exact_) revision_ = in_.proofs.bound(entry.index - 1, revision_);
  if (before_database() && complete_since_ == 0 && revision_.exact() &&
      revision_.least >= in_.database->witness().compacted())
    load_keys(revision_.least);

  request_ = Request{.entry = &entry, .facts = in_.proofs.of(entry.index), .doubt = exact_ ? nullptr : doubt};
  if (entry.request != nullptr && is_admitted(entry)) {
    if (!exact_) request_.swap = read_swap(entry);
    if (request_.swap && in_.trust_kubernetes) learn_from_swap(*request_.swap);
    request_.revision = revision_.next().within(request_.facts.after);
    execute();
    apply_other(entry);
  }
  if (request_.writes == Answer::kYes) revision_ = request_.revision;
  if (request_.writes == Answer::kMaybe) revision_.most = revision_.next().most;
  if (!exact_) {
    in_.proofs.set_writes(entry.index, request_.writes);
    revision_ = in_.proofs.bound(entry.index, revision_);
  }
  return status_ ? in_.log.status() : status_;
}

// Returns false if an alarm or authentication certainly refuses the request.
bool PartialStore::is_admitted(const EntryView& entry) {
  constexpr std::uint64_t kNoSpaceAlarm = 1, kCorruptAlarm = 2;
  if (!exact_) return true;
  const std::uint32_t kind = entry.request->number;
  for (const auto& alarm : alarms_) {
    if (alarm.second == kCorruptAlarm && kind >= kRequestRange && kind <= kRequestLeaseRevoke) return false;
    bool grows = kind == kRequestLeaseGrant;
    for_each_operation(entry, [&](const Operation& one) { grows = grows || one.what == Operation::What::kPut; });
    if (alarm.second == kNoSpaceAlarm && grows) return false;
  }
  const auto all_keys = [this](std::int64_t id, const std::function<bool(base::BytesView)>& holds) {
    return std::ranges::all_of(lease_of(static_cast<std::uint64_t>(id)).keys, holds);
  };
  return users_.apply(entry, all_keys).empty();
}

// Applies the requests that change no key.
void PartialStore::apply_other(const EntryView& entry) {
  constexpr std::int64_t kMaxTtlSeconds = 9'000'000'000;
  constexpr std::int64_t kActivate = 1, kDeactivate = 2;
  const std::uint32_t kind = entry.request->number;
  const auto first = static_cast<std::int64_t>(number_field(entry.body, 1));
  const std::uint64_t second = number_field(entry.body, 2);
  if (kind == kRequestLeaseGrant && first <= kMaxTtlSeconds && second != 0) {
    Answer& exists = lease_of(second).exists;
    exists = std::max(exists, request_.doubt == nullptr ? Answer::kYes : Answer::kMaybe);
  }
  if (kind == kRequestCompaction && first <= revision_.least) compacted_ = std::max(compacted_, first);
  if (kind == kRequestAlarm && first == kActivate) alarms_.emplace(second, number_field(entry.body, 3));
  if (kind == kRequestAlarm && first == kDeactivate) alarms_.erase(std::pair(second, number_field(entry.body, 3)));
}

}  // namespace etcdpp::inspect::log
