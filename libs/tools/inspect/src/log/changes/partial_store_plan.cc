// Decides which operations of a request may have been executed. All comparisons see the state before the request.

#include <algorithm>

#include "partial_store.h"

namespace etcdpp::inspect::log {

void PartialStore::learn_from_swap(const CompareAndSwap& swap) {
  // The API server retries a failed swap with the current revision. If it has expected so many ascending revisions of
  // one key, they were not all stale, and the last one is from within the WAL.
  constexpr std::uint64_t kConvincingRevisions = 8;
  Clues& clues = clues_of(swap.key);
  if (swap.put) clues.from_kubernetes = is_kubernetes_value(swap.put->value);
  if (!clues.from_kubernetes) return;
  if (const std::uint64_t uid = swap.put ? uid_hash(swap.put->value) : 0; uid != 0) learn_from_uid(swap, uid);
  if (swap.expected == 0) return;
  observe(swap.key, swap.expected);
  if (clues.puts.observations() >= kConvincingRevisions) in_.proofs.bound_initial_revision(clues.puts.newest() - 1);
}

// A creation has succeeded if its UID appears again, in an update or in the database.
void PartialStore::learn_from_uid(const CompareAndSwap& swap, std::uint64_t uid) {
  Clues& clues = clues_of(swap.key);
  if (swap.expected != 0) {
    if (clues.uid == uid) in_.proofs.prove(clues.creation, {1, swap.expected});
    return;
  }
  if (!uids_.insert(uid).second) in_.proofs.contradict();
  if (state_of(swap.key).numbers.exists() == Answer::kYes) return;
  clues.creation = id_of(swap.operation);
  clues.uid = uid;
  if (!before_database()) return;
  const auto stored = in_.database->keys().find(swap.key);
  if (stored == in_.database->keys().end()) return;
  const auto row = std::ranges::find(stored->second.rows, uid, &StoredRows::Row::uid);
  // The row may be from a later `undelete`, so its revision is only an upper bound.
  if (row != stored->second.rows.end()) in_.proofs.prove(clues.creation, {1, row->created});
}

// The key has had this mod revision, now or earlier.
void PartialStore::observe(base::BytesView key, std::int64_t revision) {
  State& state = state_of(key);
  Clues& clues = clues_of(key);
  revision_ = in_.proofs.bound(request_.entry->index - 1, {revision, Bounds::kLargest});
  clues.outdated = std::max(clues.outdated, revision - 1);
  const std::uint64_t writer = clues.puts.observe(revision, in_.proofs);
  if (writer == 0 || writer != clues.last_put.index) return;
  state = clues.after_last_put;
  state.numbers.modified = Bounds::exactly(revision);
}

Answer PartialStore::evaluate(const Compare& compare) {
  if (!compare.end.empty() && !knows_all_in(compare.key, compare.end)) return Answer::kMaybe;
  std::optional<Answer> found;
  each_key_in(compare.key, compare.end, [&](const base::Bytes& name) {
    const State& state = state_of(name);
    const auto value = compare.target == Compare::kValue ? value_of(state) : std::nullopt;
    const bool may_be_left_out = !compare.end.empty() && state.numbers.exists() != Answer::kYes;
    found = std::min(found.value_or(Answer::kYes),
                     may_be_left_out ? Answer::kMaybe : state.numbers.satisfies(compare, value));
    return found != Answer::kNo;
  });
  const Answer all = found.value_or(KeyKnowledge::absent().satisfies(compare, std::nullopt));
  if (all != Answer::kMaybe) return all;
  if (request_.swap && compare.number > 0 && compare.number <= clues_of(compare.key).outdated) return Answer::kNo;
  return exact_ ? (compare.accepts(0) ? Answer::kYes : Answer::kNo) : all;  // etcd takes an unknown target as equal
}

bool PartialStore::require(Answer condition, const char* doubt, const char* refusal) {
  if (condition != Answer::kYes && request_.doubt == nullptr) request_.doubt = doubt;
  if (condition == Answer::kNo && request_.refusal.empty()) request_.refusal = refusal;
  return condition != Answer::kNo;
}

bool PartialStore::plan(std::uint32_t what, base::BytesView body, int branch, int depth) {
  if (what == kOpTxn) return plan_txn(body, branch, depth + 1);
  if (what == kOpRange) {
    const std::int64_t wanted = read_range(body, false).revision;
    const Answer is_there = wanted >= compacted_ && wanted <= revision_.min ? Answer::kYes : Answer::kNo;
    return wanted == 0 || require(exact_ ? is_there : Answer::kMaybe, "it reads a revision that may not have existed",
                                  wanted > revision_.min ? "mvcc: required revision is a future revision"
                                                         : "mvcc: required revision has been compacted");
  }
  Step step{what, body, branch, request_.revision};
  if ((what == kOpPut && !plan_put(step)) || (what == kOpDelete && !plan_deletion(step))) return false;
  request_.steps.push_back(step);
  return true;
}

bool PartialStore::plan_put(Step& step) {
  const Put write = read_put(step.body);
  // The state of the key may show that its lease exists.
  const bool keeps = write.ignore_value || write.ignore_lease;
  const Answer exists =
      keeps || (!exact_ && follows(write.key)) ? state_of(write.key).numbers.exists() : Answer::kMaybe;
  if (write.lease != 0 &&
      !require(lease_of(write.lease).exists, "a lease may not have existed", "etcdserver: requested lease not found"))
    return false;
  if (keeps && !require(exists, "a key may not have existed", "etcdserver: key not found")) return false;
  step.revision = match(write.key, &write, step.revision, id_of(step.body));
  request_.must_write = true;
  return !step.revision.empty();
}

bool PartialStore::plan_deletion(Step& step) {
  if (exact_) return true;
  const Range range = read_range(step.body, true);
  bool deletes = false;
  each_key_in(range.key, range.end, [&](const base::Bytes& key) {
    deletes = state_of(key).numbers.exists() == Answer::kYes;
    if (deletes) step.revision = match(key, nullptr, step.revision);
    return !deletes;
  });
  request_.must_write = request_.must_write || deletes;
  return !deletes || !step.revision.empty();
}

bool PartialStore::plan_txn(base::BytesView body, int branch, int depth) {
  if (depth > kMaxNesting) return false;
  Answer succeeds = Answer::kYes;
  each_compare(body, [&](const Compare& compare) {
    succeeds = std::min(succeeds, evaluate(compare));
    return succeeds != Answer::kNo;
  });
  const auto is_proved = [&](bool success) {
    return !each_operation(body, success, [&](std::uint32_t, base::BytesView inner) {
      const std::uint32_t begin = id_of(inner).offset;
      return request_.facts.executed < begin || request_.facts.executed >= begin + inner.size();
    });
  };
  if (succeeds == Answer::kMaybe && is_proved(true)) succeeds = Answer::kYes;
  if (succeeds == Answer::kMaybe && is_proved(false)) succeeds = Answer::kNo;

  std::vector<Step>& steps = request_.steps;
  const bool wrote_before = request_.must_write;
  bool always_writes = true;
  const auto follow = [&](bool success, int number) {
    const std::size_t before = steps.size();
    bool possible = true;
    request_.must_write = wrote_before;
    // An impossible operation does not end the walk, because a later one may show that the request can be refused.
    each_operation(body, success, [&](std::uint32_t what, base::BytesView inner) {
      if (what <= kOpTxn && !plan(what, inner, number, depth)) possible = false;
      return true;
    });
    if (!possible) steps.resize(before);
    if (possible) always_writes = always_writes && request_.must_write;
    request_.must_write = always_writes;
    return possible;
  };
  if (succeeds != Answer::kMaybe) return follow(succeeds == Answer::kYes, branch);
  const int on_success = ++request_.branches, on_failure = ++request_.branches;
  const bool may_succeed = follow(true, on_success), may_fail = follow(false, on_failure);
  if (may_succeed != may_fail) {
    for (Step& step : steps)
      if (step.branch == on_success || step.branch == on_failure) step.branch = branch;
  }
  return may_succeed || may_fail;
}

}  // namespace etcdpp::inspect::log
