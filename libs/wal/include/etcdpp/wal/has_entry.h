#pragma once

#include <algorithm>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::wal {

/// Whether the log of a stopped member has this entry, or a snapshot that ends with it. A database that has applied
/// another entry last does not belong to the log. The answer is false if the log cannot be read from there.
inline bool has_entry(base::Env& env, const std::string& directory, raft::Index index, raft::Term term) {
  const auto start = find_start(env, directory, index);
  if (!start) return false;
  if (start->marker.index == index) return start->marker.term == term;
  const auto read = read_all(env, directory, start->marker);
  const auto is_it = [&](const raft::Entry& entry) { return entry.index == index && entry.term == term; };
  return read && std::ranges::any_of(read->entries, is_it);
}

}  // namespace etcdpp::wal
