#include <etcdpp/member/loops/contradiction.h>

#include <vector>

namespace etcdpp::server {

std::optional<raft::Index> find_contradiction(const raft::Message& append, raft::MemoryStorage& log,
                                              raft::Index committed) {
  const auto has_other_term = [&](raft::Index index, raft::Term term) {
    const raft::Term own = index <= committed ? log.term(index).value_or(0) : 0;
    return own != 0 && term != 0 && own != term;
  };
  if (has_other_term(append.index, append.log_term)) return append.index;
  std::vector<raft::Entry> own;
  for (const raft::Entry& entry : append.entries) {
    if (entry.index > log.last_index()) break;
    if (has_other_term(entry.index, entry.term)) return entry.index;
    own.clear();
    // Each of the first members has written the entries of term 1 by itself.
    if (entry.term <= 1 || !log.entries(entry.index, entry.index + 1, 0, own)) continue;
    if (own.front().term == entry.term && own.front().data != entry.data) return entry.index;
  }
  return std::nullopt;
}

}  // namespace etcdpp::server
