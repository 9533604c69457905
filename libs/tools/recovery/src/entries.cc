#include <etcdpp/recovery/entries.h>

#include <etcdpp/inspect/log/records.h>
#include <etcdpp/proto/raft_codec.h>
#include <etcdpp/recovery/errc.h>

namespace etcdpp::recovery {

base::Result<> visit_entries(base::Env& env, const LogFacts& log, const LogPart& part, base::ProgressBar& progress, const EntryVisitor& visit) {
  raft::Index next = part.first;
  ETCDPP_TRY(inspect::log::read_records(env, log.path, {}, [&](const wal::Record& record) -> base::Result<> {
    progress.add(record.data.size());
    if (static_cast<wal::RecordType>(record.type) != wal::RecordType::kEntry || next > part.last) return {};
    const auto entry = proto::decode_entry(record.data);
    if (!entry || entry->index != next || entry->term != log.term_of(next)) return {};
    ++next;
    return visit(*entry);
  }));
  if (next <= part.last) return base::Error(Errc::kNoData, log.path + " does not have entry " + std::to_string(next) + " any more; has somebody changed it?");
  return {};
}

}  // namespace etcdpp::recovery
