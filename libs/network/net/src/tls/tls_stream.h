#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "basics/byte_stream.h"
#include "credentials.h"

namespace etcdpp::net {

/// TLS over a socket. OpenSSL never touches the socket itself. A read makes no system call that would find nothing, and
/// a write sends all its records with one. An idle stream has no buffer.
///
/// A write takes at most kMaxSealed bytes. The records that the socket does not accept wait in the stream (unsent()),
/// and further writes get kWouldBlock until they have left. So OpenSSL is never asked to repeat a write.
///
/// An end without close_notify is an end like any other; HTTP has its own framing.
///
/// Threads: one at a time.
class TlsStream final : public ByteStream {
 public:
  /// The largest content of a record.
  static constexpr std::size_t kRecord = 16384;
  static constexpr std::size_t kMaxSealed = 5 * kRecord;

  enum class Progress { kDone, kWantsRead, kWantsWrite, kFailed };

  /// Sets the callbacks of a context for streams.
  static void prepare(SSL_CTX* context);

  /// `role` is that of this side. A client tells the `host` that it has dialled. The stream is small until begin().
  TlsStream(std::unique_ptr<ByteStream> socket, CertificateRole role, std::string host);
  ~TlsStream() override;
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;

  /// Before begin(), this gives the socket back. The stream may only be destroyed afterwards.
  std::unique_ptr<ByteStream> take_socket() { return std::move(socket_); }
  bool dials() const { return role_ == CertificateRole::kClient; }
  bool begun() const { return credentials_ != nullptr; }
  /// Before begin(), this makes a client offer HTTP/2 by ALPN.
  void offer_http2() { offers_http2_ = true; }
  void begin(std::shared_ptr<const Credentials> credentials);
  /// Continues the handshake as far as the socket allows. This may compute for milliseconds.
  Progress shake_hands();
  /// The certificate of the other side, if it was verified.
  std::optional<Certificate> take_verified() { return std::exchange(verified_, std::nullopt); }
  /// Frees the memory of a stream that is refused. Only fd() may be called afterwards.
  void free_state();
  /// The name that the client has asked for, escaped. It may be empty.
  std::string server_name() const;

  int fd() const override { return socket_->fd(); }
  IoResult read(char* out, std::size_t room) override;
  bool has_unread() const override { return has_unread_; }
  IoResult write(const char* bytes, std::size_t size) override;
  IoResult write_pieces(std::span<const iovec> pieces) override;
  std::size_t unsent() const override { return unsent_.size(); }
  IoResult flush() override;
  void shutdown_write() override;
  std::string failure() const override { return failure_; }
  ConnectFault fault() const override { return fault_; }

 private:
  static const BIO_METHOD* socket_method();
  static int verify(X509_STORE_CTX* store, void* unused);
  static void on_event(const SSL* ssl, int where, int value);

  /// What OpenSSL calls to get and to give records.
  int receive(char* out, int room);
  /// Sends the records that OpenSSL has made in this thread, or keeps them. Returns false if the stream is broken.
  bool send_sealed();
  bool seal(const char* bytes, std::size_t size);
  std::optional<CertificateProblem> judge(X509_STORE_CTX* store);
  void note_failure();
  void say_goodbye();

  std::unique_ptr<ByteStream> socket_;
  const CertificateRole role_;
  std::string host_;
  std::shared_ptr<const Credentials> credentials_;
  Owned<SSL, SSL_free> ssl_;
  std::optional<Certificate> verified_;
  std::string unsent_;
  std::string failure_;
  ConnectFault fault_ = ConnectFault::kClosed;
  int alert_ = 0;                  // the fatal one from the other side
  unsigned idle_messages_ = 0;     // since the last data
  std::size_t receives_left_ = 0;  // how many system calls the present operation may still make
  bool starved_ = false;           // OpenSSL has stopped because it got no more bytes
  bool offers_http2_ = false;
  bool established_ = false;
  bool has_unread_ = false;
  bool read_ended_ = false;
  bool write_ended_ = false;
  bool socket_ended_ = false;
};

}  // namespace etcdpp::net
