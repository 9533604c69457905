#include <etcdpp/peering/snapshot_transfers.h>

#include <thread>
#include <utility>

#include <etcdpp/member/loops/log_pace.h>
#include <etcdpp/scrub/verify_database.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/failure.h>

namespace etcdpp::server {

namespace {

/// The pause after each exchange::Export::kPaceBytes while the log is slow. It is short, because the entries that the member
/// lacks pile up during the transfer.
constexpr base::Duration kPauseOfSlowLog = std::chrono::milliseconds(1);

}  // namespace

bool SnapshotTransfers::begin(raft::Message message, OutgoingSnapshot snapshot) {
  const auto started = threads_.start([this, message = std::move(message), snapshot = std::move(snapshot)]() mutable { run(std::move(message), std::move(snapshot)); });
  if (!started && !stopping_)
    basics_.logger.warn("a member gets no snapshot, since its thread could not be started; look at the limits of threads and memory of this process",
                        {{"error", started.error().message()}});
  return started.has_value();
}

void SnapshotTransfers::run(raft::Message message, OutgoingSnapshot snapshot) {
  LogPace log;
  const auto pace = [&](std::size_t) -> base::Result<> {
    if (stopping_.load(std::memory_order_relaxed)) return base::Error(Errc::kStopped);
    if (log.is_slow(storage_.present_sync())) std::this_thread::sleep_for(kPauseOfSlowLog);
    return {};
  };
  const raft::NodeId receiver = message.to;
  const std::string to = base::hex(receiver);
  message.snapshot = std::make_shared<const raft::Snapshot>(std::move(snapshot.snapshot));
  const transport::DatabaseForm form = transport_.form_taken_by(message.to);
  // This finds corruption before the receiver has written anything, and brings the pages into the page cache.
  const auto verified = scrub::verify_database(*storage_.database(), scrub::ReadFrom::kPageCache, [&] { return pace(0).has_value(); });
  const auto prepared = !verified && is_database_fault(verified.error()) ? verified : snapshot.prepare(form, pace);
  if (prepared) {
    basics_.logger.info("sending database snapshot", {{"snapshot-index", message.snapshot->metadata.index},
                                                      {"remote-peer-id", to},
                                                      {"form", form == transport::DatabaseForm::kRows ? "rows" : "bbolt file"}});
  }
  // If it is destroyed before its end, the transfer counts as failed.
  const std::unique_ptr<transport::OutgoingDatabase> database = transport_.send_snapshot(std::move(message), form);
  const auto written = prepared ? snapshot.write(form, [&](base::BytesView bytes) { return database->write(bytes); }, pace) : prepared;
  if (written) return database->end();
  basics_.logger.warn("failed to send database snapshot", {{"remote-peer-id", to}, {"error", written.error().message()}});
  if (is_database_fault(written.error())) on_bad_read_(receiver, written.error());
}

void SnapshotTransfers::stop() {
  stopping_ = true;
  threads_.join();
}

}  // namespace etcdpp::server
