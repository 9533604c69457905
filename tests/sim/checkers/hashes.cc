#include <fmt/format.h>

#include <etcdpp/mvcc/hash_kv.h>

#include "checkers.h"

namespace etcdpp::sim {

namespace {

void check_hash(const Model& model, std::string_view what, const Hash& hash, const Report& report) {
  const auto wanted = model.hash(hash.compact_revision, hash.revision);
  // etcd's rule: while no key lives, rows that a compaction has yet to delete count.
  if (!wanted || *wanted == hash.hash) return;
  report(fmt::format("hashes: {} of revision {} behind {} is {:08x}, the model's is {:08x}", what, hash.revision, hash.compact_revision,
                     hash.hash, *wanted));
}

}  // namespace

void check_final_hash(server::Member& member, const Replay& replay, const Report& report) {
  const auto hash = mvcc::HashKv(member.views(), 0).run();
  if (!hash) return report("hashes: " + hash.error().message());
  check_hash(replay.model, "the last HashKV", {hash->revision, hash->compact_revision, hash->hash}, report);
}

void check_hashes(server::Member& member, const Replay& replay, const History& history, const Report& report) {
  for (const Hash& hash : history.hashes) check_hash(replay.model, "HashKV", hash, report);
  for (const mvcc::KeyValueHash& stored : member.views().hashes().all())
    check_hash(replay.model, "the stored compaction hash", {stored.revision, stored.compact_revision, stored.hash}, report);
}

}  // namespace etcdpp::sim
