// Uses the headers and functions that 017af2f4 added. It works in the current folder.

#include <etcdpp/mvcc/key_spans.h>
#include <etcdpp/mvcc/tree_index.h>
#include <etcdpp/transport/peer_checks.h>
#include <etcdpp/wal/fence.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/wal.h>

#include "expect.h"

using namespace etcdpp;

int main() {
  mvcc::KeySpans spans;
  spans.add("b");
  spans.extend("d");
  spans.sort();
  expect(spans.overlaps(mvcc::KeyRange::single("c")) && !spans.overlaps(mvcc::KeyRange::from("e")));

  mvcc::TreeIndex index;
  index.lend_memory();
  index.take_memory_back(0);
  expect(!index.repack(100));

  const base::Instant now{};
  expect(transport::next_peer_check(now) == now + transport::kPeerCheckInterval);

  base::Env& env = base::posix_env();
  const auto log = wal::Wal::create(env, "log", {.node_id = 1, .cluster_id = 2}, {.segment_size = 1 << 20}).value();
  const std::vector<raft::Entry> entries{{.term = 3, .index = 1, .data = base::SharedBytes("first")}};
  expect(log->save({.term = 3, .vote = 1, .commit = 1}, entries));
  expect(!log->has_deleted_segment());
  expect(log->close());
  expect(wal::read_as_open(env, "log", {}, 1).value().entries.size() == 1);
  expect(!wal::has_segment_suffix(wal::kFenceName));
}
