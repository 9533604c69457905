#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

#include <etcdpp/inspect/log/changes.h>

#include "logged_users.h"
#include "put_candidates.h"
#include "stored_rows.h"
#include "swap.h"

namespace etcdpp::inspect::log {

inline constexpr const char* kDisputed = "an older etcd may have applied an entry that etcd 3.7 refuses";

/// One pass over consecutive entries, with a store of which any part may be unknown.
///
/// Each number is an interval, and each comparison is true, false or open. After a write that may have happened, the
/// key's state covers both outcomes. What the pass learns about earlier entries goes into Proofs, for the next pass.
/// Once the whole state is known, the same code is an exact replay. One owner.
///
/// partial_store.cc keeps the state, partial_store_plan.cc decides what a request may do, and partial_store_write.cc
/// does it.
class PartialStore {
 public:
  struct Inputs {
    EffectiveLog& log;
    Proofs& proofs;
    /// The keys whose changes are reported.
    const KeySelector& keys;
    /// The keys that need a state.
    const KeyFocus& focus;
    /// Null, or a database that has applied the entries before reach_database().
    StoredRows* database = nullptr;
    /// Its applied index is among the entries, or just before them.
    bool reaches_database = false;
    /// Null, or all leases that may exist before the first entry.
    const std::map<std::uint64_t, Answer>* leases = nullptr;
    /// Assumes that Kubernetes objects are written as the API server does it: each attempt to create one has a new UID,
    /// and each swap expects a revision that the key really had.
    bool trust_kubernetes = false;
  };
  /// Receives a change, without the fields that describe its entry.
  using Report = std::function<void(Change&)>;

  explicit PartialStore(const Inputs& inputs);

  void report_to(Report report) { report_ = std::move(report); }
  /// The next entry is the first of a new cluster.
  void start_empty();
  /// The previous entry was the last that the database has applied.
  void reach_database();

  /// Applies the next entry, which the log has loaded. `doubt` is null, or says why it may have been refused.
  base::Result<> apply(const EntryView& entry, const char* doubt);
  Bounds revision() const { return disputed_ == 0 ? revision_ : Bounds{revision_.min, Bounds::kLargest}; }
  /// The first entry of an exact replay that an older etcd may have applied, or 0. Later changes are uncertain.
  std::uint64_t disputed() const { return disputed_; }
  /// Why the last request changed nothing, in etcd's words where it has them. It is empty if no reason is known.
  std::string_view refusal() const { return request_.refusal; }

 private:
  struct LoggedValue {
    std::uint64_t position = 0;
    std::size_t size = 0;
  };
  struct State {
    KeyKnowledge numbers;
    /// The value if the key exists: unknown, in the WAL, or in the database.
    std::variant<std::monostate, LoggedValue, mvcc::Revision> value{};
  };
  /// What is remembered about a key only to prove outcomes.
  struct Clues {
    PutCandidates puts{0};
    /// The last possible change if it was a put, and the state if that put happened.
    OperationId last_put{};
    State after_last_put{};
    /// The only possible deletion since the key certainly existed.
    OperationId sole_deletion{};
    /// The key no longer has this mod revision, or a lower one.
    std::int64_t outdated = 0;
    /// The value of `revocations_` when the state was last brought up to date.
    std::uint64_t revocations = 0;
    /// The last entry before which the database was asked for the state.
    std::uint64_t asked = 0;
    bool from_kubernetes = false;
    /// The last attempt to create a Kubernetes object that did not certainly fail.
    OperationId creation{};
    std::uint64_t uid = 0;
  };
  struct Lease {
    Answer exists = Answer::kMaybe;
    /// The keys that may be attached, except those from before the WAL.
    std::set<base::Bytes, std::less<>> keys{};
    bool is_granted_in_wal = false;
  };
  /// A put, deletion or revocation that the current request may execute.
  struct Step {
    std::uint32_t what = 0;
    base::BytesView body;
    /// Steps of the same branch are executed together. Branch 0 is certainly reached.
    int branch = 0;
    Bounds revision;
  };
  struct Request {
    const EntryView* entry = nullptr;
    Proofs::Facts facts{};
    std::optional<CompareAndSwap> swap{};
    /// The revision that it makes if it writes.
    Bounds revision{};
    std::vector<Step> steps{};
    int branches = 0;
    const char* doubt = nullptr;
    std::string refusal{};
    /// Whichever branches it takes, it writes unless it is refused.
    bool must_write = false;
    /// If it has certainly made a known revision: the rows that are left of it, and whether those are all.
    std::span<const StoredRows::Write> stored{};
    bool is_all_stored = false;
    Answer writes = Answer::kNo;
    std::optional<std::int64_t> sub_revision = 0;
  };
  static constexpr std::uint32_t kOpRevoke = 100;
  /// As both ends of a range, this includes every key.
  static constexpr base::BytesView kAllKeys{"\0", 1};

  // partial_store.cc
  bool follows(base::BytesView key) const { return in_.focus.has(key); }
  /// The state of a key that the store follows.
  State& state_of(base::BytesView key);
  void ask_database(base::BytesView key, State& state);
  void compare_with_row(base::BytesView key, const State& state, const StoredRows::Row* row);
  static State state_in(const StoredRows::Row* row);
  Clues& clues_of(base::BytesView key);
  Lease& lease_of(std::uint64_t id);
  void assume_lease(std::uint64_t id) { lease_of(id).exists = Answer::kYes; }
  /// Visits one key, or those of a range that may exist, until `visit` returns false. It may delete them.
  void each_key_in(base::BytesView key, base::BytesView end, const std::function<bool(const base::Bytes&)>& visit);
  /// The keys that may be attached to a lease, in order.
  std::vector<base::Bytes> keys_of(std::uint64_t lease);
  /// Whether `keys_` has all keys that exist in this range.
  bool knows_all_in(base::BytesView key, base::BytesView end) const;
  /// The result is valid until the next call.
  std::optional<base::BytesView> value_of(const State& state);
  void load_keys(std::int64_t revision);
  /// Why an alarm or authentication certainly refuses the request, or empty.
  std::string admit(const EntryView& entry);
  Bounds match(base::BytesView key, const Put* put, Bounds revision, OperationId writer = {});
  void apply_other(const EntryView& entry);
  void note_dispute(const EntryView& entry);
  OperationId id_of(base::BytesView operation) const;
  bool before_database() const { return in_.database != nullptr && !exact_; }

  // partial_store_plan.cc. The functions that return bool return false if the operation was not executed.
  void learn_from_swap(const CompareAndSwap& swap);
  void learn_from_uid(const CompareAndSwap& swap, std::uint64_t uid);
  void observe(base::BytesView key, std::int64_t revision);
  Answer evaluate(const Compare& compare);
  bool plan(std::uint32_t what, base::BytesView body, int branch, int depth);
  bool plan_txn(base::BytesView body, int branch, int depth);
  bool plan_put(Step& step);
  bool plan_deletion(Step& step);
  bool require(Answer condition, const char* doubt, const char* refusal);

  // partial_store_write.cc. `doubt` is null if the step is certainly executed.
  void execute();
  void put(const Step& step, const char* doubt);
  void delete_range(const Step& step, const char* doubt);
  void revoke(const Step& step, const char* doubt);
  void erase(base::BytesView key, const Step& step, const char* doubt);
  bool is_stored(base::BytesView key, bool deletion, const char* doubt);
  void take_row(const StoredRows::Write& write);
  void detach(base::BytesView key, const State& state);
  void attach(base::BytesView key, std::uint64_t lease);
  void record(Change change, const Step& step, const char* doubt);

  const Inputs in_;
  Report report_;
  base::Result<> status_;
  base::Bytes value_;
  Request request_;
  std::uint64_t index_ = 0;

  Bounds revision_{1, Bounds::kLargest};
  std::map<base::Bytes, State, std::less<>> keys_;
  std::map<std::uint64_t, Lease> leases_;
  /// The revision since which `keys_` has every key, or 0.
  std::int64_t complete_since_ = 0;

  /// Everything is known, including the members below.
  bool exact_ = false;
  std::int64_t compacted_ = 0;
  ReferenceDatabase::Alarms alarms_;
  LoggedUsers users_;
  std::string cluster_version_;
  std::uint64_t disputed_ = 0;
  /// The sender of the request with its auth revisions, and for some leases a sender that may write all of their keys.
  std::string sender_;
  std::map<std::uint64_t, std::string> lease_writers_;

  std::map<base::Bytes, Clues, std::less<>> clues_;
  /// Ranges in which no key from before the WAL is left.
  std::vector<std::pair<base::Bytes, base::Bytes>> cleared_;
  std::uint64_t revocations_ = 0;
  std::unordered_set<std::uint64_t> uids_;
};

}  // namespace etcdpp::inspect::log
