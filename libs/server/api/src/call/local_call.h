#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/api/call/caller.h>
#include <etcdpp/net/grpc_call.h>
#include <etcdpp/net/grpc_server.h>
#include <etcdpp/net/io_thread.h>

namespace etcdpp::server {

/// A call that a part of this process makes (LocalClient). It has one request, and neither a connection nor metadata. To
/// the service, it is a call like any other, so there is one implementation of each method.
///
/// What the service sends waits here, and a task of its own passes it on. So the caller's functions never run within the
/// service, and may end the call or make others. Limit: an answer above `max_answer` bytes ends the call, as in other
/// clients of gRPC.
///
/// Threads: one I/O thread. Ownership: the object destroys itself when the call has ended and no CallRef is left.
class LocalCall final : public net::GrpcCall {
 public:
  class Receiver {
   public:
    virtual ~Receiver() = default;
    /// Gets an answer. A unary call has one, unless it fails.
    virtual void on_answer(LocalCall& call, std::string message) = 0;
    /// The service has ended the call. This is the last function that is called.
    virtual void on_end(const net::Status& status) = 0;
  };

  /// Makes a call. Use the result if the call may have to be cancelled. Interceptors and the observer are for calls of
  /// clients outside, as in etcd.
  static net::CallRef start(net::IoThread& thread, const net::GrpcMethod& method, Origin origin, std::string_view request, std::size_t max_answer,
                            std::unique_ptr<Receiver> caller);
  /// The caller needs nothing more, and is destroyed. The service is told.
  void cancel();
  /// The Gate takes the caller from here.
  const Origin& origin() const { return origin_; }

  const net::GrpcMethod& method() const override { return method_; }
  std::string_view metadata(std::string_view) const override { return {}; }
  void visit_metadata(const std::function<void(std::string_view, std::string_view)>&) const override {}
  std::string_view peer() const override { return origin_.address; }
  std::uint64_t connection_id() const override { return origin_.write_options.connection; }
  const net::TlsPeer* connection_tls() const override { return &origin_.tls; }
  std::optional<base::Instant> deadline() const override { return std::nullopt; }
  base::Instant started_at() const override { return started_at_; }
  net::Executor& executor() const override { return thread_; }
  void send_message(std::string message) override;
  void send_message(std::string head, std::vector<net::SharedPiece> tail) override;
  void send_large(std::uint64_t length, std::unique_ptr<net::MessageProducer> producer) override;
  void resume_producer() override { pass_on_later(); }
  void finish(net::StatusCode code, std::string_view message) override;
  using GrpcCall::finish;
  void abort(net::Status status) override;
  bool done() const override { return finished_ || !open_; }
  bool cancelled() const override { return cancelled_; }
  void set_on_cancelled(std::move_only_function<void(net::CancelReason)> callback) override;
  std::size_t pending_send_bytes() const override { return pending_bytes_; }
  void set_on_writable(std::size_t low_water, std::move_only_function<void()> callback) override;
  void pause_receiving(bool) override {}  // there is only one request
  void arm(net::Timer& timer, base::Instant due) override { thread_.arm(timer, due); }

 private:
  struct Message {
    std::string bytes;
    std::uint64_t length;
    std::unique_ptr<net::MessageProducer> producer;  // of the bytes that are missing
  };

  LocalCall(net::IoThread& thread, const net::GrpcMethod& method, Origin origin, std::size_t max_answer, std::unique_ptr<Receiver> caller);
  ~LocalCall() override = default;

  void enqueue(Message message);
  void pass_on_later();
  void pass_on();
  /// Returns whether the message is complete. Otherwise, a later task continues.
  bool complete(Message& message);
  void note_room();
  /// The service has ended the call.
  void end_handler(net::Status status);
  void drop_stream();
  /// The caller gets nothing more.
  void close();
  void on_unreferenced() override;
  void destroy_if_unused();

  net::IoThread& thread_;
  const net::GrpcMethod& method_;
  const Origin origin_;
  const std::size_t max_answer_;
  const base::Instant started_at_;
  std::unique_ptr<Receiver> caller_;
  std::unique_ptr<net::GrpcStream> stream_;
  bool open_ = true;  // the caller still waits for something
  bool finished_ = false;
  bool cancelled_ = false;
  bool passing_on_ = false;  // a function of the caller is running
  bool task_posted_ = false;
  bool destroying_ = false;  // a task will do it
  net::Status status_;
  std::deque<Message> waiting_;
  std::size_t pending_bytes_ = 0;
  std::move_only_function<void(net::CancelReason)> on_cancelled_;
  std::move_only_function<void()> on_writable_;
  std::size_t low_water_ = 0;
  bool above_low_water_ = false;
};

}  // namespace etcdpp::server
