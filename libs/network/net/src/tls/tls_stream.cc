#include "tls_stream.h"

#include <algorithm>
#include <array>

#include "certificates/certificate.h"
#include "certificates/host_names.h"
#include "loop/out_buffer.h"
#include "tls_failure.h"

namespace etcdpp::net {
namespace {

/// Reading can produce records too, such as alerts. A peer that asks for them and reads none is cut off here.
constexpr std::size_t kMaxUnsent = 2 * TlsStream::kMaxSealed;
/// The number of alerts and key updates in a row. They cost the I/O thread time, and no limit of HTTP sees them.
constexpr unsigned kMaxIdleMessages = 32;
/// The number of reads in one step of a handshake, so that no client keeps a thread of the pool.
constexpr std::size_t kReceivesPerStep = 8;

/// The records that OpenSSL has made during the present operation of this thread.
OutBuffer& sealed_records() {
  thread_local OutBuffer records(TlsStream::kMaxSealed);
  return records;
}

/// OpenSSL chooses the alert by this.
int openssl_reason(CertificateFault fault) {
  switch (fault) {
    case CertificateFault::kExpired:
      return X509_V_ERR_CERT_HAS_EXPIRED;
    case CertificateFault::kUnknownAuthority:
      return X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY;
    case CertificateFault::kRevoked:
      return X509_V_ERR_CERT_REVOKED;
    default:
      return X509_V_ERR_CERT_REJECTED;
  }
}

}  // namespace

void TlsStream::prepare(SSL_CTX* context) {
  SSL_CTX_set_cert_verify_callback(context, verify, nullptr);
  SSL_CTX_set_info_callback(context, on_event);
}

const BIO_METHOD* TlsStream::socket_method() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "TlsStream");
    BIO_meth_set_read(made, [](BIO* bio, char* out, int room) {
      BIO_clear_retry_flags(bio);
      const int got = static_cast<TlsStream*>(BIO_get_data(bio))->receive(out, room);
      if (got < 0) BIO_set_retry_read(bio);
      return got;
    });
    BIO_meth_set_write(made, [](BIO*, const char* bytes, int size) {
      sealed_records().append({bytes, static_cast<std::size_t>(size)});
      return size;
    });
    BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) -> long { return command == BIO_CTRL_FLUSH ? 1 : 0; });
    return made;
  }();
  return method;
}

TlsStream::TlsStream(std::unique_ptr<ByteStream> socket, CertificateRole role, std::string host)
    : socket_(std::move(socket)), role_(role), host_(std::move(host)) {}

TlsStream::~TlsStream() {
  say_goodbye();
}

// The handshake.

void TlsStream::begin(std::shared_ptr<const Credentials> credentials) {
  credentials_ = std::move(credentials);
  const bool listens = role_ == CertificateRole::kServer;
  ssl_.reset(SSL_new(listens ? credentials_->listening.get() : credentials_->dialling.get()));
  BIO* const bio = ssl_ ? BIO_new(socket_method()) : nullptr;
  if (bio == nullptr) return note_failure();
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_.get(), bio, bio);
  SSL_set_app_data(ssl_.get(), this);
  if (listens) return SSL_set_accept_state(ssl_.get());
  SSL_set_connect_state(ssl_.get());
  static constexpr unsigned char kHttp2[] = {2, 'h', '2'};
  if (offers_http2_) SSL_set_alpn_protos(ssl_.get(), kHttp2, sizeof kHttp2);
  if (const std::string& name = credentials_->settings->server_name; !name.empty()) host_ = name;
  if (canonical_address(host_)) return;
  const std::string name = host_.ends_with('.') ? host_.substr(0, host_.size() - 1) : host_;
  SSL_set_tlsext_host_name(ssl_.get(), name.c_str());
}

TlsStream::Progress TlsStream::shake_hands() {
  if (!failure_.empty()) return Progress::kFailed;
  if (!established_) {
    receives_left_ = kReceivesPerStep;
    starved_ = false;
    ERR_clear_error();
    established_ = SSL_do_handshake(ssl_.get()) == 1;
    if (!established_ && !starved_) note_failure();
  }
  const bool connected = send_sealed() && flush().state != IoState::kClosed && (established_ || !socket_ended_);
  if (!connected && failure_.empty()) {
    failure_ = role_ == CertificateRole::kServer
                   ? "EOF: the client closed the connection during the handshake; it has given up, or refuses " +
                         credentials_->certificate_file(role_).name()
                   : "EOF: the server closed the connection during the handshake; it may not use TLS at this address";
  }
  if (!failure_.empty()) return Progress::kFailed;
  if (!unsent_.empty()) return Progress::kWantsWrite;
  if (!established_) return Progress::kWantsRead;
  has_unread_ = SSL_has_pending(ssl_.get()) == 1;
  // No session is resumed, so the certificates would only take memory.
  SSL_certs_clear(ssl_.get());
  STACK_OF(X509)* const chain = SSL_get_peer_cert_chain(ssl_.get());
  while (sk_X509_num(chain) > 0) X509_free(sk_X509_pop(chain));
  return Progress::kDone;
}

int TlsStream::verify(X509_STORE_CTX* store, void*) {
  const auto* const ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  TlsStream& self = *static_cast<TlsStream*>(SSL_get_app_data(ssl));
  auto problem = self.judge(store);
  X509_STORE_CTX_set_error(store, problem ? openssl_reason(problem->fault) : X509_V_OK);
  if (!problem) return 1;
  self.failure_ = std::move(problem->text);
  self.fault_ = fault_of_verdict(problem->fault);
  return 0;
}

std::optional<CertificateProblem> TlsStream::judge(X509_STORE_CTX* store) {
  const bool listens = role_ == CertificateRole::kServer;
  if (!listens && credentials_->settings->skip_verification) return std::nullopt;
  // This is the list as it was sent, with the leaf.
  const STACK_OF(X509)* const sent = X509_STORE_CTX_get0_untrusted(store);
  Certificates presented;
  for (int i = 0; i < sk_X509_num(sent); ++i) {
    auto one = certificate_from(sk_X509_value(sent, i));
    if (!one) return {{CertificateFault::kUnsupported, "tls: failed to parse certificate: " + one.error().context}};
    presented.push_back(std::move(*one));
  }
  auto problem = credentials_->judge(presented, listens ? CertificateRole::kClient : CertificateRole::kServer, host_);
  if (!problem) verified_ = presented[0];
  return problem;
}

void TlsStream::on_event(const SSL* ssl, int where, int value) {
  TlsStream& self = *static_cast<TlsStream*>(SSL_get_app_data(ssl));
  if (where == SSL_CB_READ_ALERT && (value >> 8) == SSL3_AL_FATAL) self.alert_ = value & 0xff;
  if (self.established_ && (where & (SSL_CB_EXIT | SSL_CB_ALERT)) != 0) ++self.idle_messages_;
}

void TlsStream::note_failure() {
  read_ended_ = write_ended_ = true;
  if (failure_.empty()) {
    fault_ = alert_ != 0 ? fault_of_alert(alert_) : fault_of_openssl_error();
    failure_ = alert_ != 0 ? explain_alert(alert_, *credentials_, role_) : explain_openssl_error(*credentials_, role_);
  }
  ERR_clear_error();
}

void TlsStream::free_state() {
  write_ended_ = true;
  ssl_.reset();
  verified_.reset();
}

std::string TlsStream::server_name() const {
  const char* const name = ssl_ ? SSL_get_servername(ssl_.get(), TLSEXT_NAMETYPE_host_name) : nullptr;
  return name != nullptr ? shown(name) : std::string();
}

// Reading.

int TlsStream::receive(char* out, int room) {
  if (receives_left_ > 0 && idle_messages_ <= kMaxIdleMessages) {
    const IoResult got = socket_->read(out, static_cast<std::size_t>(room));
    // After a short read, the socket is empty.
    receives_left_ = got.bytes == static_cast<std::size_t>(room) ? receives_left_ - 1 : 0;
    if (got.state == IoState::kOk) return static_cast<int>(got.bytes);
    // OpenSSL is not told, because it would refuse to write the answers that are still due.
    socket_ended_ = got.state == IoState::kClosed;
  }
  starved_ = true;
  return -1;
}

IoResult TlsStream::read(char* out, std::size_t room) {
  receives_left_ = room / kRecord + 2;
  starved_ = false;
  std::size_t size = 0;
  while (!read_ended_ && !starved_ && size < room && (receives_left_ > 0 || SSL_has_pending(ssl_.get()) == 1)) {
    std::size_t got = 0;
    const bool has_data = SSL_read_ex(ssl_.get(), out + size, room - size, &got) == 1;
    if (idle_messages_ > kMaxIdleMessages) {
      failure_ = "tls: too many records without data";
      note_failure();
    } else if (has_data) {
      size += got;
      idle_messages_ = 0;
    } else if (starved_) {
      read_ended_ = socket_ended_;
    } else if (alert_ == 0 && (SSL_get_shutdown(ssl_.get()) & SSL_RECEIVED_SHUTDOWN) != 0) {
      read_ended_ = true;
    } else {
      note_failure();
    }
  }
  if (!send_sealed()) read_ended_ = true;
  has_unread_ = read_ended_ ? size > 0 : size == room && SSL_has_pending(ssl_.get()) == 1;
  if (size > 0) return {IoState::kOk, size};
  return {read_ended_ ? IoState::kClosed : IoState::kWouldBlock};
}

// Writing.

bool TlsStream::seal(const char* bytes, std::size_t size) {
  std::size_t written = 0;
  if (!write_ended_ && size > 0 && SSL_write_ex(ssl_.get(), bytes, size, &written) != 1) note_failure();
  return !write_ended_;
}

bool TlsStream::send_sealed() {
  const std::string_view records = sealed_records().view();
  if (records.empty()) return true;
  const IoResult put =
      unsent_.empty() ? socket_->write(records.data(), records.size()) : IoResult{IoState::kWouldBlock};
  const bool alive = put.state != IoState::kClosed && unsent_.size() < kMaxUnsent;
  if (alive) unsent_.append(records.substr(put.bytes));
  sealed_records().clear();
  write_ended_ |= !alive;
  return alive;
}

IoResult TlsStream::flush() {
  if (unsent_.empty()) return {IoState::kOk};
  const IoResult put = socket_->write(unsent_.data(), unsent_.size());
  if (put.state == IoState::kClosed) write_ended_ = true;
  if (put.state == IoState::kClosed || put.bytes == unsent_.size()) {
    std::string().swap(unsent_);
    return put;
  }
  unsent_.erase(0, put.bytes);
  return {IoState::kWouldBlock, put.bytes};
}

IoResult TlsStream::write(const char* bytes, std::size_t size) {
  const iovec piece{const_cast<char*>(bytes), size};
  return write_pieces({&piece, 1});
}

IoResult TlsStream::write_pieces(std::span<const iovec> pieces) {
  if (write_ended_) return {IoState::kClosed};
  if (!unsent_.empty()) return {IoState::kWouldBlock};
  receives_left_ = 0;
  // Records are filled across the ends of pieces. Only those bytes are copied that share a record with another piece.
  std::array<char, kRecord> record;
  std::size_t filled = 0, taken = 0;
  for (std::size_t i = 0; i < pieces.size() && taken < kMaxSealed; ++i) {
    std::string_view piece(static_cast<const char*>(pieces[i].iov_base),
                           std::min(pieces[i].iov_len, kMaxSealed - taken));
    taken += piece.size();
    const bool last = i + 1 == pieces.size() || taken == kMaxSealed;
    while (!piece.empty()) {
      std::size_t size = last ? piece.size() : piece.size() - piece.size() % kRecord;
      if (filled == 0 && size > 0) {
        seal(piece.data(), size);
      } else {
        size = piece.copy(record.data() + filled, kRecord - filled);
        filled += size;
        if (filled == kRecord) seal(record.data(), std::exchange(filled, 0));
      }
      piece.remove_prefix(size);
    }
  }
  const bool whole = seal(record.data(), filled);
  if (!send_sealed() || !whole) return {IoState::kClosed};
  return {IoState::kOk, taken};
}

void TlsStream::say_goodbye() {
  if (!established_ || std::exchange(write_ended_, true) || !unsent_.empty()) return;
  if (SSL_shutdown(ssl_.get()) < 0) ERR_clear_error();
  send_sealed();
  std::string().swap(unsent_);
}

void TlsStream::shutdown_write() {
  say_goodbye();
  socket_->shutdown_write();
}

}  // namespace etcdpp::net
