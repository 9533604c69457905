#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "refusals.h"
#include "witness.h"

namespace etcdpp::inspect::log {

/// Finds the writes to one key in a log that cannot be replayed, because entries are missing.
///
/// Every entry makes at most one revision, and revisions are made in order. So the inference keeps two bounds for the
/// revision of the store between any two entries. They are exact at the entry that the database has applied last. From
/// there it goes back to the beginning of the log, and then forward again. A bound passes a revision only at an entry
/// that fits the rows of that revision, and an entry that must have written pulls the other bound along. On the way
/// forward it also follows the key, which decides the comparisons of that key.
///
/// Without a database only the last part remains. A write that nothing proves is marked as uncertain.
///
/// The time is linear in the sizes of log and database. One owner.
class Inference {
 public:
  struct Question {
    base::BytesView key;
    const Refusals& refusals;
    /// The leases that puts of the key name.
    const LeaseKnowledge& leases;
    /// The highest index that the member has reached, with an entry or a snapshot.
    std::uint64_t end_index = 0;
    /// Null, or why every request may have been refused.
    const char* doubt = nullptr;
  };
  /// Receives every entry of the log in order, with its writes to the key. It returns false to stop.
  using Visit = std::function<bool(const EntryView& entry, bool trusted, std::span<const KeyWrite> writes)>;

  /// `witness` may be null.
  Inference(EffectiveLog& log, Witness* witness, const Question& question, const DumpHooks& hooks);

  /// Goes backwards. Like run(), it fails with kMisfit if the database contradicts the log.
  base::Result<> prepare();
  /// Goes forward, and returns the bounds of the last revision. It may be called again.
  base::Result<Between> run(const Visit& visit);

 private:
  /// Consecutive indices, all of them at or below the database's index, or all above it.
  struct Piece {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    /// The entries that the log has for these indices, or null.
    const EffectiveLog::Stretch* stretch = nullptr;
    /// These are the entries that the cluster has, if it commits these indices at all.
    bool trusted = false;
    /// The bounds before and after the piece, as the way back has found them.
    Between before = {};
    Between after = {};
  };
  /// A transaction that puts a key if it has the revision `expected`, and a revision that fits it.
  struct Swap {
    base::Bytes key;
    std::int64_t expected = 0;
    std::int64_t revision = 0;
  };

  void add_pieces(std::uint64_t first, std::uint64_t last, const EffectiveLog::Stretch* stretch, bool trusted);
  base::Result<std::span<const EffectiveLog::Entry>> entries_of(const Piece& piece);
  bool applied(std::uint64_t index) const { return witness_ != nullptr && index <= witness_->facts().applied_index; }
  Outlook outlook_of(const EntryView& entry, const KeyKnowledge& known, const LeaseKnowledge& leases) const;
  const char* doubt_about(const EntryView& entry) const;
  base::Error misfit(std::uint64_t index) const;

  base::Result<Between> step_back(const EntryView& entry, Between after);
  void note_swap(const EntryView& entry, std::int64_t revision);
  base::Result<> bound_by_swaps(Between& before);

  base::Result<bool> run_piece(const Piece& piece, const Visit& visit);
  void skip(std::uint64_t entries);
  base::Result<> ask_for_key(Between revision);
  base::Result<> step(const EntryView& entry, Between known_after);
  base::Result<Between> advance(const EntryView& entry, Answer makes_revision, Between known_after);
  base::Result<> judge(const EntryView& entry, const Outlook& outlook, Between before);
  base::Result<> confirm(std::int64_t revision);
  void foresee(const EntryView& entry, const Outlook& outlook, Between before, std::int64_t fitting);
  void follow_leases(const EntryView& entry);

  EffectiveLog& log_;
  Witness* const witness_;
  const Question question_;
  const DumpHooks& hooks_;
  std::vector<Piece> pieces_;
  std::deque<Swap> swaps_;
  LeaseKnowledge leases_at_first_;

  // The state on the way forward.
  Between revision_;
  KeyKnowledge key_;
  LeaseKnowledge leases_;
  /// The leases that the key may have got within the log.
  std::set<std::uint64_t> attached_;
  std::vector<KeyWrite> writes_;
};

}  // namespace etcdpp::inspect::log
