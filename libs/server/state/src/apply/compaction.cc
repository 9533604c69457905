#include <etcdpp/base/failpoint.h>

#include "requests.h"

namespace etcdpp::server {

base::Result<ResponseMessage> apply_compaction(ApplyState& state, const etcdserverpb::CompactionRequest& request,
                                               std::uint64_t entry_index) {
  ETCDPP_TRY(state.store.compact(request.revision(), entry_index));
  // The job begins when this entry is in the database. Until the job has ended, HashKV at the compacted revision
  // returns another compact revision than afterwards. So this does not wait for the next regular commit.
  ETCDPP_FAILPOINT("compactBeforeCommitScheduledCompact");
  state.backend.request_commit([](const auto&) { ETCDPP_FAILPOINT("compactAfterCommitScheduledCompact"); });
  state.metrics.compactions.scheduled(request.revision(), state.clock.now());
  state.logger.info("compact tree index", {{"revision", request.revision()}});
  auto response = std::make_unique<etcdserverpb::CompactionResponse>();
  response->mutable_header()->set_revision(state.store.revision());
  return ResponseMessage(std::move(response));
}

}  // namespace etcdpp::server
