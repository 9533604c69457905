// waldump --diff: finds the index from which the logs of two members differ.

#include <algorithm>

#include <etcdpp/base/crc32c.h>
#include <etcdpp/inspect/log/dump.h>
#include <fmt/format.h>

#include "log/walk/effective_log.h"
#include "log/text/output.h"
#include "log/text/payload_text.h"
#include "log/text/text_out.h"
#include "log/text/verdict_text.h"

namespace etcdpp::inspect::log {

namespace {

constexpr std::size_t kShown = 10;

// What is needed to compare an entry with another one, and its position, to read it again.
struct Print {
  std::uint64_t term;
  std::uint32_t crc;
  std::uint32_t size;
  std::uint32_t file;
  std::uint64_t offset;
};

// Entries with consecutive indices.
struct Run {
  std::uint64_t first = 0;
  std::vector<Print> entries;

  std::uint64_t last() const { return first + entries.size() - 1; }
};

// The entries of a log after replay. Entries that were overwritten, or that a snapshot has replaced, are not included.
struct Effective {
  LogFiles files;
  std::vector<Run> runs;
  std::optional<wal::Metadata> owner;
  raft::HardState state;
  Ending ending = Ending::kIntact;
  std::string text;

  std::uint64_t first() const { return runs.front().first; }
  std::uint64_t last() const { return runs.back().last(); }
  /// The log has this entry.
  const Print* at(std::uint64_t index) const {
    const Run& run = *std::prev(std::ranges::upper_bound(runs, index, {}, &Run::first));
    return &run.entries[index - run.first];
  }
};

base::Result<Effective> read_effective(base::Env& env, const LogFiles& files, const DumpHooks& hooks) {
  Effective log;
  log.files = files;
  LogWalker walker(env, files, hooks);
  EffectiveLog found(env, files);
  ETCDPP_TRY(found.read(walker));
  for (const EffectiveLog::Stretch& stretch : found.stretches()) {
    ETCDPP_ASSIGN(const auto entries, found.load(stretch));
    for (const auto& [entry, offset] : entries) {
      if (entry.index > stretch.trusted_up_to) break;
      if (log.runs.empty() || entry.index != log.last() + 1) log.runs.push_back({entry.index, {}});
      const char type = static_cast<char>(entry.type);
      log.runs.back().entries.push_back({entry.term, base::crc32c(base::crc32c(0, {&type, 1}), entry.data), static_cast<std::uint32_t>(entry.data.size()),
                                         static_cast<std::uint32_t>(stretch.file), offset});
    }
  }
  log.owner = walker.check().metadata();
  log.state = walker.check().state();
  log.ending = walker.ending();
  log.text = walker.text();
  return log;
}

// The ranges of indices that both logs have, in order.
std::vector<NumberRange> common_ranges(const Effective& a, const Effective& b) {
  std::vector<NumberRange> common;
  for (auto x = a.runs.begin(), y = b.runs.begin(); x != a.runs.end() && y != b.runs.end(); x->last() < y->last() ? ++x : ++y) {
    const NumberRange both{std::max(x->first, y->first), std::min(x->last(), y->last())};
    if (both.from <= both.to) common.push_back(both);
  }
  return common;
}

bool same(const Print& a, const Print& b) { return a.term == b.term && a.crc == b.crc && a.size == b.size; }

// Reads one entry again and describes it.
base::Result<> describe_again(base::Env& env, const Effective& log, const Print& print, TreeWriter& tree, std::string& text) {
  ETCDPP_ASSIGN(SegmentSource source, SegmentSource::open(env, log.files.files[print.file]));
  char word[wal::kLengthWordSize] = {};
  ETCDPP_ASSIGN(const std::size_t got, source.read_at(print.offset, word, sizeof word));
  const std::uint64_t length = wal::decode_length_word(base::get_le64(word)).length;
  if (got < sizeof word || length > wal::kMaxRecordSize) return {};
  base::Bytes bytes(static_cast<std::size_t>(length), '\0');
  ETCDPP_ASSIGN(const std::size_t size, source.read_at(print.offset + sizeof word, bytes.data(), bytes.size()));
  const auto record = wal::decode_record(base::BytesView(bytes).substr(0, size));
  if (record) describe_payload(*record, view_entry(record->data), true, tree, text);
  return {};
}

class Comparison {
 public:
  Comparison(base::Env& env, const Effective& a, const Effective& b, const Style& style, Output& out) : env_(env), a_(a), b_(b), style_(style), out_(out) {}

  base::Result<Ending> run() {
    heads();
    const std::vector<NumberRange> common = common_ranges(a_, b_);
    if (common.empty()) {
      say("nothing-in-common", "the logs have no index in common, so there is nothing to compare", 0, 0);
      return Ending::kIntact;
    }
    const std::uint64_t begin = common.front().from;
    const std::uint64_t end = common.back().to;
    std::uint64_t different = 0;
    std::uint64_t parting = 0;
    for (std::size_t i = 0; i < common.size(); ++i) {
      const auto [from, to] = common[i];
      if (i > 0) {
        const std::uint64_t lacking = common[i - 1].to + 1;
        say("gap", fmt::format("entries {} to {} cannot be compared, because a log has a gap there", lacking, from - 1), lacking, from - 1);
      }
      for (std::uint64_t place = 0; place <= to - from; ++place) {
        const std::uint64_t index = from + place;
        if (same(*a_.at(index), *b_.at(index))) continue;
        if (different == 0) parting = index;
        if (++different <= kShown) ETCDPP_TRY(show(index));
      }
      if (different == 0) say("same", fmt::format("entries {} to {} are the same in both", from, to), from, to);
    }
    if (different == 0) {
      longer(end);
      return Ending::kIntact;
    }
    const std::uint64_t both = std::min(a_.state.commit, b_.state.commit);
    std::string text = fmt::format("the logs differ from index {} on: {} of the entries {} to {} differ", parting, different, begin, end);
    if (parting <= both) text += fmt::format(". Both logs say that this entry is committed (up to {}), which must never happen. To see whether the data of the members differs, run mvccdump diff", both);
    else text += ". This entry is not committed in both logs, so raft will resolve the difference";
    say("parts", text, parting, end);
    longer(end);
    return Ending::kParts;
  }

 private:
  void heads() {
    for (const Effective* log : {&a_, &b_}) {
      std::string& text = out_.text();
      const char* side = log == &a_ ? "a" : "b";
      if (style_.json) {
        TreeWriter tree(text, true);
        tree.open_object("");
        tree.word("diff", "log");
        tree.word("side", side);
        tree.bytes("log", log->files.name);
        if (log->owner) {
          tree.id("member-id", log->owner->node_id);
          tree.id("cluster-id", log->owner->cluster_id);
        }
        if (!log->runs.empty()) {
          tree.number("first-index", log->first());
          tree.number("last-index", log->last());
        }
        tree.number("term", log->state.term);
        tree.number("commit", log->state.commit);
        tree.word("verdict", to_string(log->ending));
        tree.bytes("text", log->text);
        tree.close_object();
        text += '\n';
      } else {
        text += fmt::format("{}  {}\n", side, base::printable(log->files.name));
        if (log->owner) text += fmt::format("   member {:x} of cluster {:x}", log->owner->node_id, log->owner->cluster_id);
        if (!log->runs.empty()) text += fmt::format(", entries {} to {}", log->first(), log->last());
        for (std::size_t i = 1; i < log->runs.size(); ++i) text += fmt::format(", a gap from {} to {}", log->runs[i - 1].last() + 1, log->runs[i].first - 1);
        text += fmt::format(", term {}, commit {}; ", log->state.term, log->state.commit);
        append_toned(text, to_string(log->ending), tone_of(log->ending), style_.color);
        text += '\n';
        if (log->ending != Ending::kIntact) text += "   " + base::printable(log->text) + "\n";
      }
    }
    if (a_.owner && b_.owner && a_.owner->cluster_id != b_.owner->cluster_id) say("other-cluster", "these members belong to different clusters", 0, 0);
  }

  base::Result<> show(std::uint64_t index) {
    std::string& text = out_.text();
    for (const Effective* log : {&a_, &b_}) {
      const char* side = log == &a_ ? "a" : "b";
      if (!style_.json) append_toned(text, fmt::format("{}  ", side), log == &a_ ? Tone::kBad : Tone::kGood, style_.color);
      TreeWriter tree(text, style_.json, style_.full ? std::string::npos : 64);
      tree.open_object("");
      if (style_.json) {
        tree.word("diff", "entry");
        tree.word("side", side);
        tree.bytes("segment", log->files.files[log->at(index)->file]);
        tree.number("offset", log->at(index)->offset);
      }
      ETCDPP_TRY(describe_again(env_, *log, *log->at(index), tree, text));
      tree.close_object();
      text += '\n';
    }
    out_.whole();
    return {};
  }

  void longer(std::uint64_t end) {
    // After a gap in one log, both may continue without a common index.
    if (const std::uint64_t both = std::min(a_.last(), b_.last()); both > end) {
      say("gap", fmt::format("entries {} to {} cannot be compared, because a log has a gap there", end + 1, both), end + 1, both);
      end = both;
    }
    for (const Effective* log : {&a_, &b_})
      if (log->last() > end)
        say("longer", fmt::format("only {} continues, with entries {} to {}", log == &a_ ? "a" : "b", end + 1, log->last()), end + 1, log->last());
  }

  void say(const char* what, const std::string& words, std::uint64_t first, std::uint64_t last) {
    std::string& text = out_.text();
    if (style_.json) {
      TreeWriter tree(text, true);
      tree.open_object("");
      tree.word("diff", what);
      if (first != 0) tree.number("first-index", first);
      if (last != 0) tree.number("last-index", last);
      tree.bytes("text", words);
      tree.close_object();
    } else {
      text += base::printable(words);
    }
    text += '\n';
    out_.whole();
  }

  base::Env& env_;
  const Effective& a_;
  const Effective& b_;
  const Style& style_;
  Output& out_;
};

}  // namespace

base::Result<Ending> diff(base::Env& env, const std::string& path, const std::string& other, const Style& style, const DumpHooks& hooks,
                          const Sink& out) {
  ETCDPP_ASSIGN(const std::vector<LogFiles> first, find_logs(env, std::span(&path, 1)));
  ETCDPP_ASSIGN(const std::vector<LogFiles> second, find_logs(env, std::span(&other, 1)));
  ETCDPP_ASSIGN(const Effective a, read_effective(env, first.front(), hooks));
  ETCDPP_ASSIGN(const Effective b, read_effective(env, second.front(), hooks));
  Output output(out);
  ETCDPP_ASSIGN(const Ending outcome, Comparison(env, a, b, style, output).run());
  output.flush();
  return worse(outcome, worse(a.ending, b.ending));
}

}  // namespace etcdpp::inspect::log
