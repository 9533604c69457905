#include <etcdpp/member/snapshot/outgoing_snapshot.h>

#include <utility>

#include <etcdpp/state/small_buckets.h>

namespace etcdpp::server {

base::Result<OutgoingSnapshot> OutgoingSnapshot::of(std::unique_ptr<exchange::Export> source) {
  ETCDPP_ASSIGN(const Membership membership,
                load_membership([&source](backend::Bucket bucket, const backend::RowVisitor& visit) { return source->scan(bucket, visit); }));
  raft::Snapshot snapshot{.data = store_document(membership),
                          .metadata = {.conf_state = membership.conf_state(), .index = source->consistent_index(), .term = source->term()}};
  return OutgoingSnapshot{std::move(snapshot), std::move(source)};
}

base::Result<> OutgoingSnapshot::prepare(proto::DatabaseForm form, const Pace& pace) const {
  if (form == proto::DatabaseForm::kBolt) ETCDPP_TRY(source->measure(pace));
  return {};
}

base::Result<> OutgoingSnapshot::write(proto::DatabaseForm form, const exchange::RowStreamEncoder::Sink& sink, const Pace& pace) const {
  if (form == proto::DatabaseForm::kRows) return source->write_rows(sink, pace);
  ETCDPP_TRY(source->write(sink, pace));
  return {};
}

}  // namespace etcdpp::server
