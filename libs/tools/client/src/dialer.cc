#include "dialer.h"

#include <thread>
#include <utility>

#include "dial_failure.h"

namespace etcdpp::client {
namespace {

/// How often name and files are looked at anew while an endpoint cannot be reached.
constexpr std::chrono::seconds kLifeOfTarget{3};

bool is_recent(const Target& target) {
  return target.found_at && std::chrono::steady_clock::now() < *target.found_at + kLifeOfTarget;
}

}  // namespace

Connection::Connection(const Endpoint& where, std::shared_ptr<grpc::Channel> to)
    : endpoint(where), channel(std::move(to)), stubs(channel, channel, channel, channel, channel, channel) {}

Dialer::Dialer(Endpoint endpoint, const grpc::ChannelArguments& arguments, std::shared_ptr<Credentials> credentials)
    : endpoint_(std::move(endpoint)), arguments_(arguments), credentials_(std::move(credentials)) {}

Dialer::Progress Dialer::advance() {
  const std::lock_guard lock(mutex_);
  if (connected_) {
    if (connection_->channel->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_READY) {
      return {GRPC_CHANNEL_READY, connection_};
    }
    connected_ = false;
    target_ = {};
  }
  const bool refreshed = refresh_target();
  if (lookup_.valid()) return {GRPC_CHANNEL_CONNECTING};
  if (!target_.failure.empty()) return {GRPC_CHANNEL_TRANSIENT_FAILURE};
  if (refreshed) renew_channel();
  auto state = connection_->channel->GetState(/*try_to_connect=*/true);
  // The files may have changed while gRPC was trying.
  if (state == GRPC_CHANNEL_READY && renew_channel()) state = connection_->channel->GetState(/*try_to_connect=*/true);
  connected_ = state == GRPC_CHANNEL_READY;
  return {state, connection_};
}

void Dialer::wait(const Progress& last, Clock::time_point until) {
  if (last.connection) {
    last.connection->channel->WaitForStateChange(last.state, until);
  } else if (last.state == GRPC_CHANNEL_TRANSIENT_FAILURE) {
    std::this_thread::sleep_for(until - Clock::now());
  } else {
    std::shared_future<Target> lookup;
    {
      const std::lock_guard lock(mutex_);
      lookup = lookup_;
    }
    if (lookup.valid()) lookup.wait_for(until - Clock::now());
  }
}

std::string Dialer::lookup_failure() {
  const std::lock_guard lock(mutex_);
  if (lookup_.valid() && target_.name.empty() && target_.failure.empty()) return "the name server has not answered";
  return target_.failure;
}

std::string Dialer::failure() {
  if (std::string unresolved = lookup_failure(); !unresolved.empty()) return unresolved;
  std::shared_ptr<Connection> connection;
  {
    const std::lock_guard lock(mutex_);
    connection = connection_;
  }
  if (connection && connection->channel->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_TRANSIENT_FAILURE) {
    // gRPC reveals the cause only in the status of a call, which fails at once in this state.
    grpc::ClientContext context;
    context.set_deadline(Clock::now() + std::chrono::milliseconds(100));
    etcdserverpb::StatusResponse response;
    const auto status = std::get<etcdserverpb::Maintenance::Stub>(connection->stubs).Status(&context, {}, &response);
    if (status.error_code() == grpc::StatusCode::UNAVAILABLE) return dial_failure_cause(status.error_message());
  }
  return "the server did not respond in time";
}

bool Dialer::refresh_target() {
  while (!is_recent(target_)) {
    if (!lookup_.valid()) lookup_ = find_target(endpoint_);
    if (lookup_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return false;
    // The answer may have waited here while another endpoint was in use.
    target_ = std::exchange(lookup_, {}).get();
    if (is_recent(target_)) return true;
  }
  return false;
}

bool Dialer::renew_channel() {
  auto identity = credentials_ ? credentials_->present_identity() : nullptr;
  if (target_.name == dialled_ && identity == presented_) return false;
  const auto security =
      credentials_ ? credentials_->for_endpoint(endpoint_, identity.get()) : grpc::InsecureChannelCredentials();
  connection_ = std::make_shared<Connection>(endpoint_, grpc::CreateCustomChannel(target_.name, security, arguments_));
  dialled_ = target_.name;
  presented_ = std::move(identity);
  return true;
}

}  // namespace etcdpp::client
