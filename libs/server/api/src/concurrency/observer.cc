#include "observer.h"

#include <cstddef>
#include <utility>

#include <v3electionpb/v3election.pb.h>

#include "call/leader_watch.h"

namespace etcdpp::server {
namespace {

constexpr std::size_t kMaxUnsentOfObserver = 64 << 10;

}  // namespace

Observer::Observer(OperationRegistry& operations, net::CallRef call, const Caller& caller, std::string_view name,
                   const MemberState& member, base::Duration election_timeout)
    : Operation(operations, std::move(call), caller),
      queue_(name),
      member_(member),
      election_timeout_(election_timeout) {}

void Observer::begin() {
  watched_ = call()->ref();
  leader_watch_ = watch_leader(*watched_, member_, election_timeout_, while_alive([this] { end(); }));
  call()->set_on_writable(0, while_alive([this] {
                            if (std::exchange(behind_, false)) read_leader();
                          }));
  read_leader();
}

void Observer::read_leader() {
  watch_ = {};
  etcdserverpb::TxnRequest request;
  *request.add_success()->mutable_request_range() = queue_.first();
  send(std::move(request), [this](const base::Result<etcdserverpb::TxnResponse>& answer) {
    if (!answer) refuse(answer.error());
    if (!call()) return end();
    const etcdserverpb::RangeResponse& found = answer->responses(0).response_range();
    if (found.kvs().empty()) return await_leader(answer->header().revision());
    follow(answer->header(), found.kvs(0));
  });
}

void Observer::await_leader(std::int64_t after) {
  const auto on_arrival = [this](const etcdserverpb::WatchResponse& response) {
    const mvccpb::KeyValue& leader = response.events(0).kv();
    etcdserverpb::ResponseHeader header = response.header();
    header.set_revision(leader.mod_revision());
    follow(header, leader);
  };
  watch_ = watch(queue_.arrivals(after), on_arrival, [this] { read_leader(); });
}

void Observer::follow(const etcdserverpb::ResponseHeader& header, const mvccpb::KeyValue& leader) {
  if (!tell(header, leader)) return;
  const auto on_changes = [this](const etcdserverpb::WatchResponse& response) {
    for (const mvccpb::Event& event : response.events()) {
      if (event.type() == mvccpb::Event::DELETE) return read_leader();
      if (!tell(response.header(), event.kv())) return;
    }
  };
  watch_ = watch(proto::LockQueue::changes(leader.key(), header.revision()), on_changes, [this] { read_leader(); });
}

bool Observer::tell(const etcdserverpb::ResponseHeader& header, const mvccpb::KeyValue& leader) {
  const bool told = std::exchange(told_, leader.mod_revision()) == leader.mod_revision();
  if (std::exchange(told_key_, leader.key()) == leader.key() && told) return true;
  v3electionpb::LeaderResponse response;
  *response.mutable_header() = header;
  *response.mutable_kv() = leader;
  call()->send_message(response.SerializeAsString());
  behind_ = call()->pending_send_bytes() > kMaxUnsentOfObserver;
  if (behind_) watch_ = {};
  return !behind_;
}

}  // namespace etcdpp::server
