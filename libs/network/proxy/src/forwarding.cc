#include "forwarding.h"

#include <memory>
#include <string>
#include <utility>

#include <google/protobuf/descriptor.h>

#include <etcdserverpb/rpc.pb.h>
#include <v3electionpb/v3election.pb.h>
#include <v3lockpb/v3lock.pb.h>

namespace etcdpp::proxy {
namespace {

/// If more bytes than this wait for the client of a stream, the member's window closes.
constexpr std::size_t kStreamAhead = 256 * 1024;

/// A call of a client, joined to a call to a member.
class ForwardedCall final : public net::GrpcStream, private net::GrpcClientHandler {
 public:
  ForwardedCall(net::GrpcCall& call, Upstream& upstream, KeyNamespace::Rewrites rewrites)
      : call_(call), upstream_(upstream), rewrites_(rewrites) {
    net::GrpcRequest request{call.method().path, authority_of(call), call.deadline()};
    for (const std::string_view name : {"client-api-version", "traceparent", "tracestate"}) {
      if (const std::string_view value = call.metadata(name); !value.empty()) {
        request.metadata.emplace_back(name, value);
      }
    }
    member_ = upstream.client.start(std::move(request), *this);
    call_.set_on_writable(kStreamAhead / 2, [this] { member_->pause_reading(false); });
  }

  /// The call of a method with one request owns itself.
  static void start(net::CallRef call, std::string_view message, Upstream& upstream, KeyNamespace::Rewrites rewrites) {
    auto owned = std::make_unique<ForwardedCall>(*call, upstream, rewrites);
    ForwardedCall& forwarded = *owned;
    forwarded.on_message(message);
    if (call->done()) return;
    forwarded.on_half_close();
    call->set_on_cancelled([&forwarded](net::CancelReason) { forwarded.self_.reset(); });
    forwarded.held_call_ = std::move(call);
    forwarded.self_ = std::move(owned);
  }

  void on_message(std::string_view message) override {
    std::string rewritten;
    if (rewrites_.request != nullptr) {
      rewritten = message;
      if (!rewrites_.request(upstream_.keys, rewritten)) return on_end(Upstream::malformed_request());
      message = rewritten;
    }
    if (const net::Status status = check_size(message, upstream_.options.max_send_bytes); !status.ok()) {
      return on_end(status);
    }
    member_->send(message);
    if (member_->pending_bytes() > net::GrpcClient::kLowWater) call_.pause_receiving(true);
  }
  void on_half_close() override { member_->end(); }
  void on_cancelled(net::CancelReason) override { member_.reset(); }

 private:
  void on_answer(std::string message) override {
    if (rewrites_.response != nullptr && !rewrites_.response(upstream_.keys, message)) {
      return on_end(Upstream::malformed_answer());
    }
    call_.send_message(std::move(message));
    if (call_.pending_send_bytes() > kStreamAhead) member_->pause_reading(true);
  }
  void on_writable() override { call_.pause_receiving(false); }
  void on_end(const net::Status& status) override {
    call_.finish(status);
    member_.reset();
    self_.reset();
  }

  net::GrpcCall& call_;
  Upstream& upstream_;
  const KeyNamespace::Rewrites rewrites_;
  std::unique_ptr<net::GrpcClientCall> member_;  // null when the call has ended
  net::CallRef held_call_;
  std::unique_ptr<ForwardedCall> self_;
};

void forward_method(const google::protobuf::MethodDescriptor& method, net::GrpcServer& grpc, Upstream& upstream) {
  const std::string path = "/" + std::string(method.service()->full_name()) + "/" + std::string(method.name());
  if (grpc.find(path) != nullptr) return;
  const KeyNamespace::Rewrites rewrites = upstream.keys.rewrites_of(path);
  const auto start = [&upstream, rewrites](net::CallRef call, std::string_view message) {
    ForwardedCall::start(std::move(call), message, upstream, rewrites);
  };
  if (method.client_streaming()) {
    grpc.bidi_stream(path, [&upstream, rewrites](net::GrpcCall& call) {
      return std::make_unique<ForwardedCall>(call, upstream, rewrites);
    });
  } else if (method.server_streaming()) {
    grpc.server_stream(path, start);
  } else {
    grpc.unary(path, start);
  }
}

}  // namespace

void forward_other_methods(net::GrpcServer& grpc, Upstream& upstream) {
  for (const google::protobuf::Descriptor* message :
       {etcdserverpb::RangeRequest::descriptor(), v3lockpb::LockRequest::descriptor(),
        v3electionpb::LeaderRequest::descriptor()}) {
    const google::protobuf::FileDescriptor& schema = *message->file();
    for (int s = 0; s < schema.service_count(); ++s) {
      const google::protobuf::ServiceDescriptor& service = *schema.service(s);
      for (int m = 0; m < service.method_count(); ++m) forward_method(*service.method(m), grpc, upstream);
    }
  }
}

}  // namespace etcdpp::proxy
