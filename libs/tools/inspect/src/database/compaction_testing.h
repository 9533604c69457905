#pragma once

#include <cstdint>
#include <set>
#include <utility>

#include <etcdpp/backend/deletion_source.h>
#include <etcdpp/mvcc/compaction.h>
#include <support/database_testing.h>

namespace etcdpp::inspect::database {

/// Removes what a member's compaction at a revision removes.
class Compact final : public backend::DeletionSource {
 public:
  Compact(std::int64_t revision, std::set<std::int64_t> kept) : revision_(revision), kept_(std::move(kept)) {}
  bool over() const { return over_; }
  bool pending(std::uint64_t) override { return !over_; }
  base::Result<> delete_some(backend::DeletionBatch& batch) override {
    ETCDPP_ASSIGN(bool there, batch.seek({}));
    for (; there; there = batch.next().value()) {
      const std::int64_t main = mvcc::decode_row_key(batch.key())->revision.main;
      if (main <= revision_ && !kept_.contains(main)) batch.erase();
    }
    batch.put(Bucket::kMeta, mvcc::kFinishedCompactRevKey, mvcc::RowKeyBytes({revision_, 0}, false));
    return {};
  }
  void deletions_committed() override { over_ = true; }
  void deletions_aborted() override {}

 private:
  const std::int64_t revision_;
  const std::set<std::int64_t> kept_;
  bool over_ = false;
};

/// Commits the mark of a compaction, and then removes the rows up to `revision` whose main revision is not in `kept`.
inline void compact(Member& member, std::int64_t revision, std::set<std::int64_t> kept) {
  member.put_row(Bucket::kMeta, mvcc::kScheduledCompactRevKey, mvcc::RowKeyBytes({revision, 0}, false));
  member.commit();
  Compact job(revision, std::move(kept));
  member.backend->commit_loop().set_deletion_source(&job);
  for (int tries = 0; !job.over() && tries < 1'000'000; ++tries)
    REQUIRE(member.backend->commit_loop().step().has_value());
  REQUIRE(job.over());
  member.backend->commit_loop().set_deletion_source(nullptr);
}

}  // namespace etcdpp::inspect::database
