#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <etcdpp/auth/state.h>
#include <etcdpp/inspect/database/source.h>
#include <etcdpp/mvcc/key_value.h>

#include "history_printer.h"
#include "key_knowledge.h"
#include "log/walk/effective_log.h"

namespace etcdpp::inspect::log {

/// The database beside a log, as a witness of what the entries did. It may be one of etcdpp or of etcd.
///
/// A database does not say which entry made a revision. It says which entry it has applied last, and what each revision
/// wrote, unless a compaction has removed that. Memory: 8 bytes for each revision of the key in question, and a small
/// cache. One owner.
class Witness {
 public:
  struct Facts {
    std::string path;
    std::uint64_t applied_index = 0;
    std::int64_t revision = 1;
    bool has_alarm = false;
    std::shared_ptr<const auth::State> users = std::make_shared<const auth::State>();
  };

  /// Fails if there is no database, if it cannot be read, or if it does not belong to the log. `leases` names the
  /// leases of interest.
  static base::Result<std::unique_ptr<Witness>> open(base::Env& env, const LogFiles& files, const LogCheck& check,
                                                     const EffectiveLog& log, base::BytesView key,
                                                     const LeaseKnowledge& leases);
  /// Opens a base snapshot, which its archive has already matched with the log.
  static base::Result<std::unique_ptr<Witness>> open_base_snapshot(base::Env& env, const std::string& path);

  const Facts& facts() const { return facts_; }
  database::Source& source() { return *source_; }
  /// The revision of the last compaction, or 0.
  std::int64_t compacted() const { return compacted_; }
  /// Whether the leases of interest exist.
  const LeaseKnowledge& leases() const { return leases_; }

  /// Whether the rows of a revision may come from this entry. It is false only if they cannot.
  base::Result<bool> may_have_made(const EntryView& entry, std::int64_t revision);
  /// Whether `revision` put the key as the next version after the one that `before` put.
  base::Result<bool> succeeds(base::BytesView key, std::int64_t before, std::int64_t revision);

  /// The revisions in this range that wrote the key in question.
  std::span<const std::int64_t> revisions_of_key(Between range) const;
  /// From this revision on, the database has every write to the key.
  std::int64_t complete_from() const { return complete_from_; }
  base::Result<std::vector<KeyWrite>> writes_at(std::int64_t revision);
  /// The state of the key, if it is known and the same at all revisions of the range.
  base::Result<std::optional<KeyKnowledge>> key_during(Between range);

 private:
  struct PutPrint {
    std::uint64_t key = 0;
    std::uint64_t value = 0;
    std::uint64_t lease = 0;
    std::int64_t version = 0;
  };
  /// What one revision wrote. A deletion may have millions of rows, so only the first and the last are kept.
  struct Shape {
    std::vector<PutPrint> puts;
    std::vector<base::Bytes> deleted;
  };
  struct Block {
    std::int64_t first = 0;
    std::vector<Shape> shapes;
  };
  class Match;

  Witness(std::unique_ptr<database::Source> source, base::BytesView key) : source_(std::move(source)), key_(key) {}
  base::Result<> check_owner(const LogCheck& check, const EffectiveLog& log);
  base::Result<> read_state();
  base::Result<> read_key();
  template <typename Visit>
  base::Result<> scan(Between range, const Visit& visit);
  /// The result is valid until the next call.
  base::Result<const Shape*> shape_of(std::int64_t revision);

  std::unique_ptr<database::Source> source_;
  const base::Bytes key_;
  Facts facts_;
  LeaseKnowledge leases_;
  std::uint64_t applied_term_ = 0;
  std::int64_t compacted_ = 0;
  std::vector<std::int64_t> key_revisions_;
  std::int64_t complete_from_ = 0;
  std::int64_t known_from_ = 0;
  /// The last answer of key_during(), and the revision that it comes from.
  KeyKnowledge state_;
  std::int64_t state_revision_ = 0;
  /// The block that was used last comes first.
  std::list<Block> blocks_;
};

}  // namespace etcdpp::inspect::log
