#include "contender.h"

#include <utility>

#include <v3electionpb/v3election.pb.h>
#include <v3lockpb/v3lock.pb.h>

#include <etcdpp/api/call/status_map.h>

#include "withdrawal.h"

namespace etcdpp::server {

using proto::LockQueue;

Contender::Contender(OperationRegistry& operations, net::CallRef call, const Caller& caller, Winners& winners,
                     Parameters parameters)
    : Operation(operations, std::move(call), caller),
      winners_(winners),
      parameters_(std::move(parameters)),
      queue_(parameters_.name) {}

void Contender::join() {
  const auto on_unheard = [this](const etcdserverpb::TxnResponse& answer) {
    const std::int64_t now = answer.header().revision();
    if (answer.succeeded()) withdraw({.key = queue_.key_of(parameters_.lease), .revision = now}, now);
  };
  send(
      queue_.join(parameters_.lease, parameters_.proposal.value_or("")),
      [this](const Answer& answer) { on_joined(answer); }, on_unheard);
}

void Contender::on_joined(const Answer& answer) {
  if (!answer) return fail(answer.error());
  const auto [own, first] = queue_.joined(parameters_.lease, *answer);
  place_ = {.key = own.key(), .revision = own.create_revision()};
  header_of_joining_ = answer->header();
  if (answer->succeeded()) {
    written_at_ = own.mod_revision();
    return first ? win(answer->header()) : look();
  }
  if (!parameters_.proposal || own.value() == *parameters_.proposal) proposed_to_ = place_.revision;
  if (proposed_to_ != place_.revision) return propose(own.mod_revision());
  if (first && winners_.contains(place_.revision)) return win(answer->header());
  claim(own.mod_revision());
}

void Contender::propose(std::int64_t found_at) {
  const auto on_answer = [this](const Answer& answer) {
    if (!answer) return fail(answer.error());
    if (!answer->succeeded()) return join();
    proposed_to_ = place_.revision;
    // To the Withdrawal of an earlier call, a new value is a Proclaim and no claim.
    LockQueue::ahead(*answer) ? claim(answer->header().revision()) : win(answer->header());
  };
  // A late write leaves nothing to withdraw. But unless each attempt is heard, the value could be written twice.
  const auto on_unheard = [](const etcdserverpb::TxnResponse&) {};
  send(queue_.rewrite_unchanged(place_, found_at, parameters_.lease, parameters_.proposal), on_answer, on_unheard);
}

void Contender::claim(std::int64_t found_at) {
  const auto on_answer = [this](const Answer& answer) {
    if (!answer) return fail(answer.error());
    if (!answer->succeeded()) return written_at_ == 0 ? join() : look();
    written_at_ = answer->header().revision();
    on_looked(answer);
  };
  const auto on_unheard = [this, place = place_](const etcdserverpb::TxnResponse& answer) {
    if (answer.succeeded() && LockQueue::ahead(answer)) withdraw(place, answer.header().revision());
  };
  send(queue_.rewrite_unchanged(place_, found_at, parameters_.lease, std::nullopt), on_answer, on_unheard);
}

void Contender::look() {
  stop_waiting();
  send(queue_.look(place_), [this](const Answer& answer) { on_looked(answer); });
}

void Contender::on_looked(const Answer& answer) {
  if (!answer) return fail(answer.error());
  if (!answer->succeeded()) {
    refuse(error_of(
        {net::StatusCode::kUnknown, parameters_.proposal ? "election: not leader" : "mutex: session is expired"}));
    return end();
  }
  if (const mvccpb::KeyValue* const ahead = LockQueue::ahead(*answer))
    return wait_behind(ahead->key(), answer->header().revision());
  const std::int64_t last_write = LockQueue::own(*answer).mod_revision();
  last_write == written_at_ ? win(answer->header()) : claim(last_write);
}

void Contender::wait_behind(const std::string& key, std::int64_t after) {
  const auto on_events = [this](const etcdserverpb::WatchResponse&) { look(); };
  ahead_ = watch(LockQueue::deletion(key, after), on_events, [this] { look(); });
  own_ = watch(LockQueue::deletion(place_.key, after), on_events, [this] { look(); });
}

void Contender::stop_waiting() {
  ahead_ = {};
  own_ = {};
}

void Contender::win(const etcdserverpb::ResponseHeader& header) {
  winners_.add(place_.revision);
  if (parameters_.proposal) {
    v3electionpb::CampaignResponse response;
    *response.mutable_header() = header_of_joining_;  // as in etcd
    v3electionpb::LeaderKey& leader = *response.mutable_leader();
    leader.set_name(parameters_.name);
    leader.set_key(place_.key);
    leader.set_rev(place_.revision);
    leader.set_lease(parameters_.lease);
    reply(response.SerializeAsString());
  } else {
    v3lockpb::LockResponse response;
    *response.mutable_header() = header;
    response.set_key(place_.key);
    reply(response.SerializeAsString());
  }
  end();
}

void Contender::fail(const base::Error& error) {
  refuse(error);
  leave();
}

void Contender::leave() {
  stop_waiting();
  if (written_at_ != 0) withdraw(place_, written_at_);
  end();
}

void Contender::withdraw(LockQueue::Place place, std::int64_t written_at) {
  launch(std::make_shared<Withdrawal>(*this, queue_, std::move(place), written_at, parameters_.proposal.value_or("")));
}

}  // namespace etcdpp::server
