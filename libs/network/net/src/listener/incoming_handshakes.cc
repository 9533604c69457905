#include "incoming_handshakes.h"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <utility>

#include "address_check.h"
#include "basics/host_port.h"
#include "certificates/host_names.h"
#include "connection.h"
#include "tls/handshake.h"
#include "tls/tls_state.h"

namespace etcdpp::net {
namespace {

/// The first byte of a ClientHello. No request of HTTP begins with it.
constexpr char kHandshakeRecord = 0x16;
/// After a refusal, the client gets this long to read the alert. A reset could destroy it.
constexpr base::Duration kTimeForAlert = std::chrono::seconds(1);

}  // namespace

class IncomingHandshakes::One final : public Handshake, private Timer {
 public:
  One(IncomingHandshakes& all, std::shared_ptr<ListenerCore> core, std::unique_ptr<ByteStream> socket, std::string peer)
      : Handshake(all.io_, core->security.tls,
                  std::make_unique<TlsStream>(std::move(socket), CertificateRole::kServer, "")),
        all_(all),
        core_(std::move(core)),
        peer_(std::move(peer)),
        list_(&all.without_place_),
        position_(list_->insert(list_->end(), this)),
        deadline_(io_.now() + core_->limits.handshake_timeout),
        patience_(core_->limits.handshake_patience) {
    io_.arm(*this, deadline_);
    wait_for(EPOLLIN);
  }

  void take_place() {
    move_to(all_.placed_);
    step();
  }
  void lose_place() {
    report("the client was slow in the handshake, while too many others waited for theirs");
    count_closed_connection(Guard::kHandshakeTimeout);
    close();
  }
  void close() {
    leave();
    core_->connection_closed();
  }

 private:
  enum class Phase { kSilent, kShaking, kRefused };

  void on_socket() override {
    if (phase_ == Phase::kSilent) return look_at_first_byte();
    if (phase_ == Phase::kRefused) return discard_input();
    patience_ -= io_.now() - waiting_since_;
    io_.arm(*this, deadline_);
    step();
  }

  void look_at_first_byte() {
    char first = 0;
    const ssize_t got = ::recv(stream().fd(), &first, 1, MSG_PEEK);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return wait_for(EPOLLIN);
    // This is how load balancers and other members see whether the port is open. It is not worth a line in the log.
    if (got <= 0) return close();
    if (first != kHandshakeRecord) {
      if (core_->security.plain_too) return become_connection(stream().take_socket(), nullptr);
      report(
          "tls: first record does not look like a TLS handshake: the client does not use TLS, so its URL must begin "
          "with https:// or unixs://");
      return close();
    }
    phase_ = Phase::kShaking;
    move_to(all_.waiting_);
    all_.give_out_places();
  }

  void on_step(TlsStream::Progress progress) override {
    if (progress == TlsStream::Progress::kDone) return check_address();
    if (progress == TlsStream::Progress::kFailed) return refuse(stream().failure());
    wait_for(progress == TlsStream::Progress::kWantsRead ? EPOLLIN : EPOLLOUT);
    begin_to_wait();
  }

  void begin_to_wait() {
    waiting_since_ = io_.now();
    if (list_ == &all_.placed_) io_.arm(*this, std::min(deadline_, waiting_since_ + patience_));
  }

  void on_timer() override {
    if (phase_ == Phase::kRefused) return close();
    if (io_.now() < deadline_) {
      io_.arm(*this, deadline_);
      move_to(all_.slow_);
      return all_.give_out_places();
    }
    report(address_check_             ? "the names in the client's certificate could not be looked up in time"
           : phase_ == Phase::kSilent ? "the client has not begun the handshake in time"
                                      : "the handshake has not ended in time");
    count_closed_connection(Guard::kHandshakeTimeout);
    close();
  }

  void check_address() {
    std::optional<Certificate> verified = stream().take_verified();
    auto client = std::make_shared<const TlsPeer>(verified ? TlsPeer{true, verified->facts().common_name} : TlsPeer{});
    if (!verified || !core_->security.check_address || core_->unix_socket)
      return become_connection(take_stream(), std::move(client));
    HostPort remote;
    HostPort::parse(peer_, remote);
    const auto done = [this, client](std::optional<std::string> refusal) {
      if (!refusal) return become_connection(take_stream(), client);
      refuse(*refusal + ", unless " + tls_->settings().skip_address_flag + " is set");
    };
    begin_to_wait();
    address_check_.emplace(io_, std::move(*verified), canonical_address(remote.host).value_or(""), done);
    address_check_->start();
  }

  void become_connection(std::unique_ptr<ByteStream> connected, std::shared_ptr<const TlsPeer> client) {
    leave();
    // The connection belongs to its thread, which destroys it with retire().
    new Connection(core_, io_.local<ThreadState>(), std::move(connected), peer_, std::move(client));
  }

  void refuse(const std::string& why) {
    report(why);
    phase_ = Phase::kRefused;
    stream().shutdown_write();
    stream().free_state();
    io_.arm(*this, io_.now() + kTimeForAlert);
    wait_for(EPOLLIN);
    move_to(all_.without_place_);
    all_.give_out_places();
  }

  void discard_input() {
    const ssize_t got = ::recv(stream().fd(), io_.local<ThreadState>().read_buffer(), ThreadState::kReadBuffer, 0);
    if (got <= 0 || (discarded_ += static_cast<std::size_t>(got)) > ThreadState::kReadBuffer) return close();
    wait_for(EPOLLIN);
  }

  void report(const std::string& why) {
    tls_->state().report_rejected(core_->address, peer_, in_pool() ? "" : stream().server_name(), why, io_.now());
  }

  bool has_place() const { return list_ == &all_.placed_ || list_ == &all_.slow_; }

  void move_to(List& list) {
    if (has_place()) ++all_.free_places_;
    list.splice(list.end(), *list_, position_);
    list_ = &list;
    if (has_place()) --all_.free_places_;
  }

  /// The object lives until the end of the turn.
  void leave() {
    Timer::cancel();
    address_check_.reset();
    move_to(all_.without_place_);
    list_->erase(position_);
    end();
    all_.give_out_places();
  }

  IncomingHandshakes& all_;
  const std::shared_ptr<ListenerCore> core_;
  const std::string peer_;
  List* list_;
  List::iterator position_;
  const base::Instant deadline_;
  base::Duration patience_;  // how much longer the client may let this side wait before it counts as slow
  base::Instant waiting_since_{};
  Phase phase_ = Phase::kSilent;
  std::size_t discarded_ = 0;
  std::optional<AddressCheck> address_check_;
};

void IncomingHandshakes::accept(std::shared_ptr<ListenerCore> core, std::unique_ptr<ByteStream> socket,
                                std::string peer) {
  new One(*this, std::move(core), std::move(socket), std::move(peer));
}

void IncomingHandshakes::close_all() {
  for (List* list : {&waiting_, &without_place_, &placed_, &slow_}) {
    while (!list->empty()) list->front()->close();
  }
}

void IncomingHandshakes::give_out_places() {
  if (std::exchange(giving_out_, true)) return;
  while (!waiting_.empty() && (free_places_ > 0 || !slow_.empty())) {
    if (free_places_ == 0) slow_.front()->lose_place();
    (std::exchange(newest_next_, !newest_next_) ? waiting_.back() : waiting_.front())->take_place();
  }
  giving_out_ = false;
}

}  // namespace etcdpp::net
