#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>
#include <etcdpp/net/grpc_client.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::proxy {

/// What a revision has done: it has this many events, numbered by their version, for watchers of the key.
struct ModelRevision {
  std::string key;
  std::int64_t events = 0;
};

class ModelStream;

/// A cluster, as the watchers of the proxy see it.
struct ModelMember {
  std::int64_t revision() const { return static_cast<std::int64_t>(history.size()) - 1 - lag; }
  const ModelRevision& at(std::int64_t number) const { return history[static_cast<std::size_t>(number)]; }

  std::vector<ModelRevision> history{{}, {}};
  std::int64_t lag = 0;  ///< of the member that serves, behind the history
  std::int64_t compacted = 0;
  bool hasty = false;  ///< It answers each request for progress at once, as etcd 3.4 does.
  bool tokens_expired = false;
  std::vector<ModelStream*> streams;
};

/// A Watch stream that behaves as etcd's may: it takes requests late, lets watchers catch up at their own pace, drops
/// requests for progress, and has one queue for confirmations and another for all else.
class ModelStream final : public net::GrpcClientCall {
 public:
  using Response = etcdserverpb::WatchResponse;

  ModelStream(ModelMember& member, net::GrpcClientHandler& handler) : member_(member), handler_(handler) {
    member_.streams.push_back(this);
  }
  ~ModelStream() override { std::erase(member_.streams, this); }

  void send(std::string_view message) override {
    REQUIRE(requests_.emplace_back().ParseFromString(std::string(message)));
  }
  void end() override {}
  std::size_t pending_bytes() const override { return 0; }
  void pause_reading(bool paused) override { window_ = paused ? std::min(window_, 3) : kOpen; }

  std::size_t watchers() const { return cursors_.size(); }

  /// Each of these returns false if there was nothing to do.
  bool take_request() {
    if (requests_.empty()) return false;
    const etcdserverpb::WatchRequest request = requests_.front();
    requests_.pop_front();
    const auto synced = [this](const auto& one) {
      return one.second.next > member_.revision() && one.second.request.start_revision() <= member_.revision();
    };
    if (request.has_create_request()) {
      create(request.create_request());
    } else if (request.has_cancel_request()) {
      cursors_.erase(request.cancel_request().watch_id());
    } else if (member_.hasty) {
      confirmations_.push_back(response(-1));
    } else if (!cursors_.empty() && std::ranges::all_of(cursors_, synced)) {
      others_.push_back(response(-1));
    }
    return true;
  }

  bool advance(base::Random& random) {
    std::erase_if(cursors_, [this](const auto& one) {
      if (one.second.next >= member_.compacted) return false;
      Response& last = others_.emplace_back(response(one.first));
      last.set_canceled(true);
      last.set_compact_revision(member_.compacted);
      return true;
    });
    bool behind = false;
    for (auto& [id, cursor] : cursors_) {
      behind = behind || cursor.next <= member_.revision();
      catch_up(id, cursor, random);
    }
    return behind;
  }

  /// It may destroy this object.
  bool deliver(bool confirmations_first) {
    const auto unconfirmed = [this](const Response& one) { return one.watch_id() == others_.front().watch_id(); };
    const bool confirm = !confirmations_.empty() &&
                         (others_.empty() || confirmations_first || std::ranges::any_of(confirmations_, unconfirmed));
    std::deque<Response>& queue = confirm ? confirmations_ : others_;
    if (queue.empty() || window_ == 0) return false;
    if (window_ != kOpen) --window_;
    const std::string message = queue.front().SerializeAsString();
    queue.pop_front();
    handler_.on_answer(message);
    return true;
  }

  /// The interval of the notices has passed.
  void notify() {
    for (const auto& [id, cursor] : cursors_) {
      if (cursor.request.progress_notify() && cursor.next > member_.revision()) others_.push_back(response(id));
    }
  }

  /// It destroys this object.
  void fail(net::StatusCode code) { handler_.on_end({code, "the stream has failed"}); }

 private:
  static constexpr int kOpen = 1000;
  struct Cursor {
    etcdserverpb::WatchCreateRequest request;
    std::int64_t next = 0;
  };

  Response response(std::int64_t id) const {
    Response made;
    made.mutable_header()->set_revision(member_.revision());
    made.set_watch_id(id);
    return made;
  }

  void create(const etcdserverpb::WatchCreateRequest& request) {
    Response& answer = confirmations_.emplace_back(response(member_.tokens_expired ? -1 : request.watch_id()));
    answer.set_created(true);
    answer.set_canceled(member_.tokens_expired);
    const std::int64_t start = request.start_revision();
    if (!answer.canceled()) cursors_[request.watch_id()] = {request, start == 0 ? member_.revision() + 1 : start};
  }

  void catch_up(std::int64_t id, Cursor& cursor, base::Random& random) {
    Response events = response(id);
    for (auto count = random.below(6); count > 0 && cursor.next <= member_.revision(); --count, ++cursor.next) {
      const ModelRevision& revision = member_.at(cursor.next);
      for (std::int64_t i = 0; revision.key == cursor.request.key() && i < revision.events; ++i) {
        if (cursor.request.fragment() && !events.events().empty() && random.one_in(2)) {
          others_.emplace_back(std::exchange(events, response(id))).set_fragment(true);
        }
        mvccpb::KeyValue& kv = *events.add_events()->mutable_kv();
        kv.set_mod_revision(cursor.next);
        kv.set_version(i);
      }
    }
    if (!events.events().empty()) others_.push_back(events);
  }

  ModelMember& member_;
  net::GrpcClientHandler& handler_;
  int window_ = kOpen;  // in messages
  std::deque<etcdserverpb::WatchRequest> requests_;
  std::deque<Response> confirmations_, others_;
  std::map<std::int64_t, Cursor> cursors_;
};

}  // namespace etcdpp::proxy
