#include "withdrawal.h"

#include <utility>

namespace etcdpp::server {

using proto::LockQueue;

Withdrawal::Withdrawal(const Operation& contender, LockQueue queue, LockQueue::Place place, std::int64_t written_at,
                       std::string value)
    : Operation(After{contender}),
      queue_(std::move(queue)),
      place_(std::move(place)),
      unclaimed_until_(written_at),
      value_(std::move(value)) {}

void Withdrawal::remove() {
  writes_ = {};
  send(queue_.withdraw(place_, unclaimed_until_, ahead_),
       [this](const Answer& answer) { answer && !answer->succeeded() ? on_refused(*answer) : end(); });
}

void Withdrawal::on_refused(const etcdserverpb::TxnResponse& answer) {
  const mvccpb::KeyValue& own = LockQueue::own(answer);
  const mvccpb::KeyValue* const ahead = LockQueue::ahead(answer);
  if (own.create_revision() != place_.revision || !ahead || --rounds_left_ == 0) return end();
  ahead_ = LockQueue::Place{.key = ahead->key(), .revision = ahead->create_revision()};
  own.mod_revision() == unclaimed_until_ ? remove() : follow_writes(own);
}

void Withdrawal::follow_writes(const mvccpb::KeyValue& now) {
  const auto on_events = [this, last = now.mod_revision()](const etcdserverpb::WatchResponse& response) {
    for (const mvccpb::Event& event : response.events()) {
      if (event.type() == mvccpb::Event::DELETE || event.kv().value() == value_) return end();
      unclaimed_until_ = event.kv().mod_revision();
      value_ = event.kv().value();
    }
    if (unclaimed_until_ >= last) remove();
  };
  // After a compaction, only the last value tells what has happened.
  const auto on_lost = [this, now] {
    if (now.value() == value_) return end();
    unclaimed_until_ = now.mod_revision();
    value_ = now.value();
    remove();
  };
  writes_ = watch(LockQueue::changes(place_.key, unclaimed_until_), on_events, on_lost);
}

}  // namespace etcdpp::server
