#include "inference.h"

#include <algorithm>
#include <ranges>

#include <etcdpp/inspect/log/errc.h>
#include <fmt/format.h>

namespace etcdpp::inspect::log {

namespace {

// See bound_by_swaps().
constexpr std::size_t kConvincingSwaps = 8;
constexpr std::size_t kMaxSwaps = 64;
// If an entry may have made more revisions of the key than this, they are not examined.
constexpr std::size_t kMaxCandidates = 16;

bool is_unreadable(const EntryView& entry) {
  return entry.kind == "undecodable" || entry.kind == "unknown";
}

// The bounds before or after entries about which nothing is known.
Between before_unknown(Between after, std::uint64_t entries) {
  const auto room = static_cast<std::uint64_t>(after.least - 1);
  return {after.least - static_cast<std::int64_t>(std::min(entries, room)), after.most};
}
Between after_unknown(Between before, std::uint64_t entries) {
  const auto room = static_cast<std::uint64_t>(Between::kLargest - before.most);
  return {before.least, before.most + static_cast<std::int64_t>(std::min(entries, room))};
}

}  // namespace

Inference::Inference(EffectiveLog& log, Witness* witness, const Question& question, const DumpHooks& hooks)
    : log_(log), witness_(witness), question_(question), hooks_(hooks) {
  for (const EffectiveLog::Stretch& stretch : log.stretches()) {
    if (!pieces_.empty() && stretch.first - 1 > pieces_.back().last)
      add_pieces(pieces_.back().last + 1, stretch.first - 1, nullptr, false);
    const std::uint64_t trusted = std::min(stretch.last, stretch.trusted_up_to);
    if (trusted >= stretch.first) add_pieces(stretch.first, trusted, &stretch, true);
    if (trusted < stretch.last) add_pieces(std::max(stretch.first, trusted + 1), stretch.last, &stretch, false);
  }
  const std::uint64_t end = std::max(question.end_index, witness != nullptr ? witness->facts().applied_index : 0);
  if (!pieces_.empty() && end > pieces_.back().last) add_pieces(pieces_.back().last + 1, end, nullptr, false);
}

void Inference::add_pieces(std::uint64_t first, std::uint64_t last, const EffectiveLog::Stretch* stretch,
                           bool trusted) {
  if (applied(first) && !applied(last)) {
    pieces_.push_back({first, witness_->facts().applied_index, stretch, trusted});
    first = pieces_.back().last + 1;
  }
  pieces_.push_back({first, last, stretch, trusted});
}

base::Result<std::span<const EffectiveLog::Entry>> Inference::entries_of(const Piece& piece) {
  if (hooks_.progress) {
    const EffectiveLog::Stretch& last = log_.stretches().back();
    hooks_.progress(piece.stretch->position, last.position + (last.end - last.begin));
  }
  ETCDPP_ASSIGN(const auto entries, log_.load(*piece.stretch));
  return entries.subspan(piece.first - piece.stretch->first, piece.last - piece.first + 1);
}

const char* Inference::doubt_about(const EntryView& entry) const {
  if (question_.doubt != nullptr) return question_.doubt;
  return question_.refusals.doubt(entry, witness_ != nullptr ? &witness_->facts() : nullptr);
}

Outlook Inference::outlook_of(const EntryView& entry, const KeyKnowledge& known, const LeaseKnowledge& leases) const {
  return look_ahead(entry, question_.key, known, leases, doubt_about(entry));
}

base::Error Inference::misfit(std::uint64_t index) const {
  return {Errc::kMisfit, fmt::format("{} does not fit entry {} of the log", witness_->facts().path, index)};
}

base::Result<> Inference::prepare() {
  if (witness_ == nullptr) return {};
  Between revision = Between::exactly(witness_->facts().revision);
  leases_at_first_ = witness_->leases();
  for (std::size_t i = pieces_.size(); i-- > 0;) {
    Piece& piece = pieces_[i];
    if (!applied(piece.last)) continue;
    piece.after = revision;
    if (piece.trusted) {
      ETCDPP_ASSIGN(const auto entries, entries_of(piece));
      for (const EffectiveLog::Entry& each : std::views::reverse(entries)) {
        const EntryView& entry = each.view;
        const std::int64_t least = revision.least;
        ETCDPP_ASSIGN(revision, step_back(entry, revision));
        if (revision.least < least && entry.kind == "txn") note_swap(entry, least);
        if (entry.kind == "lease_grant") leases_at_first_.erase(number_field(entry.body, 2));
        if (entry.kind == "lease_revoke") leases_at_first_.erase(number_field(entry.body, 1));
      }
      if (i == 0 || !pieces_[i - 1].trusted) ETCDPP_TRY(bound_by_swaps(revision));
    } else {
      revision = before_unknown(revision, piece.last - piece.first + 1);
      leases_at_first_.clear();
    }
    piece.before = revision;
  }
  return {};
}

base::Result<Between> Inference::step_back(const EntryView& entry, Between after) {
  if (is_unreadable(entry)) return before_unknown(after, 1);
  const Answer makes_revision = outlook_of(entry, {}, {}).makes_revision;
  if (makes_revision == Answer::kNo) return after;
  Between before = after;
  ETCDPP_ASSIGN(const bool fits_least, witness_->may_have_made(entry, after.least));
  if (fits_least) --before.least;
  if (makes_revision == Answer::kMaybe) return before;
  for (; before.most > after.least; --before.most) {
    ETCDPP_ASSIGN(const bool fits, witness_->may_have_made(entry, before.most));
    if (fits) break;
  }
  --before.most;
  if (before.empty()) return misfit(entry.index);
  return before;
}

void Inference::note_swap(const EntryView& entry, std::int64_t revision) {
  each_compare(entry.body, [&](const Compare& compare) {
    if (compare.target != Compare::kMod || compare.wanted != Compare::kEqual || compare.number <= 0) return true;
    if (swaps_.size() == kMaxSwaps) swaps_.pop_back();
    swaps_.push_front({base::Bytes(compare.key), compare.number, revision});
    return false;
  });
}

// Kubernetes writes only by transactions, so no entry of its log must have written. Each might be the failed repetition
// of a request from before the log. But only a client that has lost the answer repeats a swap of a certain revision. If
// several swaps fit the database in order, at least the last of them is taken to be the original.
base::Result<> Inference::bound_by_swaps(Between& before) {
  std::size_t fitting = 0;
  for (const Swap& swap : swaps_) {
    ETCDPP_ASSIGN(const bool fits, witness_->succeeds(swap.key, swap.expected, swap.revision));
    if (fits && ++fitting == kConvincingSwaps) before.most = std::min(before.most, swap.revision - 1);
  }
  swaps_.clear();
  return {};
}

base::Result<Between> Inference::run(const Visit& visit) {
  revision_ = {1, Between::kLargest};
  key_ = {};
  leases_ = leases_at_first_;
  attached_.clear();
  for (const Piece& piece : pieces_) {
    if (witness_ != nullptr && piece.first - 1 == witness_->facts().applied_index) {
      revision_ = Between::exactly(witness_->facts().revision);
      leases_ = witness_->leases();
      ETCDPP_TRY(ask_for_key(revision_));
    }
    ETCDPP_ASSIGN(const bool go_on, run_piece(piece, visit));
    if (!go_on) break;
  }
  return revision_;
}

base::Result<bool> Inference::run_piece(const Piece& piece, const Visit& visit) {
  revision_ = revision_.within(piece.before);
  if (revision_.empty()) return misfit(piece.first);
  std::span<const EffectiveLog::Entry> entries;
  if (piece.stretch != nullptr) {
    ETCDPP_ASSIGN(entries, entries_of(piece));
  }
  if (!piece.trusted) {
    skip(piece.last - piece.first + 1);
    revision_ = revision_.within(piece.after);
    for (const EffectiveLog::Entry& entry : entries) {
      writes_.clear();
      const char* doubt = "the cluster may have committed another entry with this index";
      foresee(entry.view, look_ahead(entry.view, question_.key, {}, {}, doubt), {}, 0);
      key_ = {};
      if (!visit(entry.view, false, writes_)) return false;
    }
    return true;
  }
  // The way back is gone again for this piece, because keeping its bounds for the whole log would take much memory.
  std::vector<Between> after(entries.size(), piece.after);
  if (applied(piece.last)) {
    for (std::size_t i = entries.size() - 1; i > 0; --i) {
      ETCDPP_ASSIGN(after[i - 1], step_back(entries[i].view, after[i]));
    }
  }
  for (std::size_t i = 0; i < entries.size(); ++i) {
    writes_.clear();
    ETCDPP_TRY(step(entries[i].view, after[i]));
    if (!visit(entries[i].view, true, writes_)) return false;
  }
  return true;
}

void Inference::skip(std::uint64_t entries) {
  revision_ = after_unknown(revision_, entries);
  key_ = {};
  leases_.clear();
}

base::Result<> Inference::ask_for_key(Between revision) {
  ETCDPP_ASSIGN(auto known, witness_->key_during(revision));
  if (!known) return {};
  key_ = std::move(*known);
  attached_ = {static_cast<std::uint64_t>(key_.lease.least)};
  return {};
}

base::Result<> Inference::step(const EntryView& entry, Between known_after) {
  if (is_unreadable(entry)) {
    skip(1);
    return {};
  }
  if (applied(entry.index)) {
    bool of_key = entry.kind == "lease_revoke";
    for_each_operation(entry, [&](const Operation& operation) { of_key = of_key || operation.touches(question_.key); });
    if (of_key) ETCDPP_TRY(ask_for_key(revision_));
  }
  const Outlook outlook = outlook_of(entry, key_, leases_);
  const Between before = revision_;
  ETCDPP_ASSIGN(revision_, advance(entry, outlook.makes_revision, known_after));
  if (!outlook.steps.empty()) ETCDPP_TRY(judge(entry, outlook, before));
  follow_leases(entry);
  return {};
}

base::Result<Between> Inference::advance(const EntryView& entry, Answer makes_revision, Between known_after) {
  if (!applied(entry.index)) {
    if (makes_revision == Answer::kYes) return revision_.next();
    return after_unknown(revision_, makes_revision == Answer::kMaybe ? 1 : 0);
  }
  Between after = revision_;
  if (makes_revision != Answer::kNo && after.most < known_after.most) {
    ETCDPP_ASSIGN(const bool fits, witness_->may_have_made(entry, after.most + 1));
    if (fits) ++after.most;
  }
  if (makes_revision == Answer::kYes) ++after.least;
  after = after.within(known_after);
  for (; makes_revision == Answer::kYes && !after.empty(); ++after.least) {
    ETCDPP_ASSIGN(const bool fits, witness_->may_have_made(entry, after.least));
    if (fits) break;
  }
  if (after.empty()) return misfit(entry.index);
  return after;
}

// Decides what an entry did to the key. `revision_` is already the revision after it.
base::Result<> Inference::judge(const EntryView& entry, const Outlook& outlook, Between before) {
  if (!applied(entry.index) || outlook.refused != nullptr) {
    foresee(entry, outlook, before, 0);
    return {};
  }
  // If the entry made a revision, it is one of these.
  const Between possible{std::max(before.least + 1, revision_.least), revision_.most};
  const std::span<const std::int64_t> candidates = witness_->revisions_of_key(possible);
  std::vector<std::int64_t> fitting;
  for (const std::int64_t revision : candidates.first(std::min(candidates.size(), kMaxCandidates))) {
    ETCDPP_ASSIGN(const bool fits, witness_->may_have_made(entry, revision));
    if (fits) fitting.push_back(revision);
  }
  const bool complete =
      possible.empty() || (possible.least >= witness_->complete_from() && candidates.size() <= kMaxCandidates);
  const bool made_revision = outlook.makes_revision == Answer::kYes || revision_.least > before.most;
  const bool wrote_key = outlook.doubt == nullptr && std::ranges::any_of(outlook.steps, [&](const Outlook::Step& each) {
                           return each.reached && (each.put || key_.exists() == Answer::kYes);
                         });
  if (fitting.size() == 1 && ((made_revision && possible.exact()) || (wrote_key && complete)))
    return confirm(fitting.front());
  if (!fitting.empty() || !complete) {
    foresee(entry, outlook, before, fitting.empty() ? 0 : fitting.front());
  } else if (wrote_key) {
    return misfit(entry.index);
  } else if (entry.kind == "put") {
    Outlook refused = outlook;
    refused.refused = "the database does not have this write";
    foresee(entry, refused, before, 0);
  }
  return {};
}

base::Result<> Inference::confirm(std::int64_t revision) {
  revision_ = Between::exactly(revision);
  ETCDPP_ASSIGN(writes_, witness_->writes_at(revision));
  key_ = {};
  return ask_for_key(revision_);
}

// Lists the writes that the request asks for, and marks those that it may not have made. `fitting` is the revision in
// the database that this entry may have produced, or 0 if there is none.
void Inference::foresee(const EntryView& entry, const Outlook& outlook, Between before, std::int64_t fitting) {
  const bool revocation = entry.kind == "lease_revoke";
  for (const Outlook::Step& each : outlook.steps) {
    if (!each.put && key_.exists() == Answer::kNo) continue;
    KeyKnowledge next = each.put ? key_.after(*each.put, before.next()) : KeyKnowledge::absent();
    KeyWrite write{.deletion = !each.put, .value = next.value};
    if (next.lease.exact()) write.lease = static_cast<std::uint64_t>(next.lease.least);
    if (outlook.refused != nullptr) {
      write.refused = outlook.refused;
      writes_.push_back(std::move(write));
      continue;
    }
    if (!each.reached) {
      write.uncertain = revocation ? "the key may not have had this lease" : "the outcome of a comparison is unknown";
    } else if (outlook.doubt != nullptr) {
      write.uncertain = outlook.doubt;
    } else if (!each.put && key_.exists() == Answer::kMaybe) {
      write.uncertain = "the key may not have existed";
    }
    if (write.uncertain.empty()) {
      if (revision_.exact() && each.sub) {
        write.revision = revision_.least;
        write.sub = *each.sub;
      }
      if (next.version.exact()) write.version = next.version.least;
    } else if (fitting != 0) {
      write.uncertain += fmt::format("; revision {} fits, but another request may have made it", fitting);
    }
    // Any lease may be one that the key got before the log. Its revocation is listed only if something points to that.
    if (!revocation || fitting != 0 || attached_.contains(number_field(entry.body, 1)))
      writes_.push_back(std::move(write));

    const bool sure = each.reached && outlook.doubt == nullptr;
    if (sure && !(each.put && each.put->ignore_lease)) attached_.clear();
    if (each.put && each.put->lease != 0) attached_.insert(each.put->lease);
    key_ = sure ? std::move(next) : key_.or_else(next);
  }
}

void Inference::follow_leases(const EntryView& entry) {
  const bool grant = entry.kind == "lease_grant";
  if (!grant && entry.kind != "lease_revoke") return;
  const std::uint64_t lease = number_field(entry.body, grant ? 2 : 1);
  if (doubt_about(entry) != nullptr) {
    leases_.erase(lease);
    return;
  }
  if (question_.leases.contains(lease)) leases_[lease] = grant;
  if (!grant) attached_.erase(lease);
}

}  // namespace etcdpp::inspect::log
