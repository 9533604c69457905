#include <etcdpp/api/call/local_client.h>

#include <memory>
#include <string>
#include <utility>

#include <etcdpp/api/call/status_map.h>
#include <etcdpp/base/assert.h>

#include "local_call.h"

namespace etcdpp::server {

namespace {

template <typename Response>
base::Result<Response> parse_answer(const std::string& message) {
  Response response;
  if (!response.ParseFromString(message)) return error_of({net::StatusCode::kInternal, "etcdserver: an answer within the member cannot be decoded"});
  return response;
}

/// Waits for the first answer.
template <typename Response>
class OneAnswer final : public LocalCall::Receiver {
 public:
  explicit OneAnswer(Done<Response> done) : done_(std::move(done)) {}
  void on_answer(LocalCall& call, std::string message) override {
    call.cancel();  // a stream would go on
    done_(parse_answer<Response>(message));
  }
  void on_end(const net::Status& status) override { done_(error_of(status)); }

 private:
  Done<Response> done_;
};

class WatchAnswers final : public LocalCall::Receiver {
 public:
  explicit WatchAnswers(LocalClient::OnWatchResponse on_response) : on_response_(std::move(on_response)) {}
  void on_answer(LocalCall&, std::string message) override { on_response_(parse_answer<etcdserverpb::WatchResponse>(message)); }
  void on_end(const net::Status& status) override { on_response_(error_of(status)); }

 private:
  LocalClient::OnWatchResponse on_response_;
};

}  // namespace

void LocalWatch::end() {
  if (call_) static_cast<LocalCall&>(*call_).cancel();
  call_.reset();
}

LocalWatch& LocalWatch::operator=(LocalWatch&& other) noexcept {
  end();
  call_ = std::move(other.call_);
  return *this;
}

template <typename Response>
void LocalClient::ask(const Origin& origin, std::string_view method, const google::protobuf::MessageLite& request, net::Executor& home, Done<Response> done) const {
  const net::GrpcMethod* const found = server_.find(method);
  ETCDPP_ASSERT(found != nullptr, "a service that the local client uses is not registered");
  LocalCall::start(*threads_.at(&home), *found, origin, request.SerializeAsString(), max_answer_, std::make_unique<OneAnswer<Response>>(std::move(done)));
}

void LocalClient::range(const Origin& origin, const etcdserverpb::RangeRequest& request, net::Executor& home, Done<etcdserverpb::RangeResponse> done) const {
  ask(origin, "/etcdserverpb.KV/Range", request, home, std::move(done));
}

void LocalClient::put(const Origin& origin, const etcdserverpb::PutRequest& request, net::Executor& home, Done<etcdserverpb::PutResponse> done) const {
  ask(origin, "/etcdserverpb.KV/Put", request, home, std::move(done));
}

void LocalClient::delete_range(const Origin& origin, const etcdserverpb::DeleteRangeRequest& request, net::Executor& home,
                               Done<etcdserverpb::DeleteRangeResponse> done) const {
  ask(origin, "/etcdserverpb.KV/DeleteRange", request, home, std::move(done));
}

void LocalClient::txn(const Origin& origin, const etcdserverpb::TxnRequest& request, net::Executor& home, Done<etcdserverpb::TxnResponse> done) const {
  ask(origin, "/etcdserverpb.KV/Txn", request, home, std::move(done));
}

void LocalClient::grant_lease(const Origin& origin, const etcdserverpb::LeaseGrantRequest& request, net::Executor& home,
                              Done<etcdserverpb::LeaseGrantResponse> done) const {
  ask(origin, "/etcdserverpb.Lease/LeaseGrant", request, home, std::move(done));
}

LocalWatch LocalClient::watch(const Origin& origin, const etcdserverpb::WatchCreateRequest& request, net::Executor& home, OnWatchResponse on_response) const {
  const net::GrpcMethod* const found = server_.find("/etcdserverpb.Watch/Watch");
  ETCDPP_ASSERT(found != nullptr, "a service that the local client uses is not registered");
  etcdserverpb::WatchRequest message;
  *message.mutable_create_request() = request;
  return LocalWatch(LocalCall::start(*threads_.at(&home), *found, origin, message.SerializeAsString(), max_answer_,
                                     std::make_unique<WatchAnswers>(std::move(on_response))));
}

}  // namespace etcdpp::server
