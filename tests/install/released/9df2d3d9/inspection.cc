// Inspects a WAL with the headers that 9df2d3d9 added. It works in the current folder.

#include <etcdpp/backend/lmdb_version.h>
#include <etcdpp/base/no_space.h>
#include <etcdpp/base/url_passwords.h>
#include <etcdpp/net/library_versions.h>
#include <etcdpp/raft/floor.h>
#include <etcdpp/wal/remains.h>
#include <etcdpp/wal/seal.h>
#include <etcdpp/wal/segment_stream.h>
#include <etcdpp/wal/wal.h>

#include "expect.h"

using namespace etcdpp;

int main() {
  base::Env& env = base::posix_env();
  const auto log = wal::Wal::create(env, "log", {.node_id = 1, .cluster_id = 2}, {.segment_size = 1 << 20}).value();
  const std::vector<raft::Entry> entries{{.term = 3, .index = 1, .data = base::SharedBytes("first")}};
  expect(log->save({.term = 3, .vote = 1, .commit = 1}, entries));
  expect(log->close());

  const wal::Remains remains = wal::read_remains(env, "log").value();
  expect(remains.damage.empty() && remains.highest_term == 3 && remains.owner.value().cluster_id == 2);
  const raft::Floor floor = raft::Floor::above(remains.highest_term);
  expect(!floor.reached_by(3, 1) && floor.reached_by(4, 1));
  expect(wal::segments_in(env, "log").value().size() == 1);
  expect(!base::is_no_space(wal::segments_in(env, "absent").error()));
  expect(wal::encode_seal({.secret = 1, .sequence = 2, .offset = 8}).size() == wal::kSealSize);

  expect(base::without_url_passwords("http://ann:sesame@host") == "http://ann:***@host");
  expect(!backend::lmdb_version().empty() && !net::tls_library_version().empty());
}
