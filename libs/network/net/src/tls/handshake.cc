#include "handshake.h"

#include <mutex>
#include <utility>

#include <etcdpp/base/guarded.h>

#include "tls_state.h"

namespace etcdpp::net {

/// The part that a running step keeps alive.
struct Handshake::Shared {
  std::unique_ptr<TlsStream> stream;
  std::mutex mutex;
  Handshake* owner ETCDPP_GUARDED_BY(mutex) = nullptr;  // null after its end

  void set_owner(Handshake* handshake) {
    const std::lock_guard lock(mutex);
    owner = handshake;
  }
  Handshake* get_owner() {
    const std::lock_guard lock(mutex);
    return owner;
  }
};

Handshake::Handshake(IoThread& io, std::shared_ptr<Tls> tls, std::unique_ptr<TlsStream> stream)
    : io_(io), tls_(std::move(tls)), shared_(std::make_shared<Shared>()), fd_(stream->fd()) {
  shared_->stream = std::move(stream);
  shared_->set_owner(this);
}

void Handshake::step() {
  in_pool_ = true;
  Tls::State& state = tls_->state();
  // A step that still waits does not keep the socket open.
  auto work = [&state, weak = std::weak_ptr(shared_)] {
    const std::shared_ptr<Shared> shared = weak.lock();
    if (!shared) return;
    if (!shared->stream->begun()) shared->stream->begin(state.files.present());
    const TlsStream::Progress progress = shared->stream->shake_hands();
    const std::lock_guard lock(shared->mutex);
    if (shared->owner == nullptr) return;
    shared->owner->io_.post([shared, progress] {
      Handshake* const owner = shared->get_owner();
      if (owner == nullptr) return;
      owner->in_pool_ = false;
      owner->on_step(progress);
    });
  };
  state.pool->run({&state, state.settings->urgent, stream().begun() || stream().dials(), std::move(work)});
}

void Handshake::wait_for(std::uint32_t events) {
  waiting_ = true;
  io_.add_fd(fd_, events, *this);
}

void Handshake::stop_waiting() {
  if (std::exchange(waiting_, false)) io_.remove_fd(fd_);
}

void Handshake::on_ready(std::uint32_t) {
  if (!waiting_) return;
  stop_waiting();
  on_socket();
}

TlsStream& Handshake::stream() {
  return *shared_->stream;
}

std::unique_ptr<TlsStream> Handshake::take_stream() {
  return std::move(shared_->stream);
}

void Handshake::end() {
  stop_waiting();
  shared_->set_owner(nullptr);
  shared_.reset();
  io_.retire(std::unique_ptr<FdHandler>(this));
}

}  // namespace etcdpp::net
