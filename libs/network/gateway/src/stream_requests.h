#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include <etcdpp/net/io_thread.h>

#include "json_sequence.h"

namespace google::protobuf {
class Descriptor;
}

namespace etcdpp::gateway {

/// The requests of a stream: the JSON values in the body of its HTTP request. Each one is decoded when it is wanted.
///
/// A client that reads no answers can delay that. So the bodies of all streams of a thread have a limit, and small bodies
/// are always accepted. Threads: that of the call.
class StreamRequests {
 public:
  /// Null if other bodies need the memory.
  static std::unique_ptr<StreamRequests> hold(net::IoThread& thread, std::string body);
  ~StreamRequests();
  StreamRequests(const StreamRequests&) = delete;
  StreamRequests& operator=(const StreamRequests&) = delete;

  /// The next request in protobuf's format. Empty at the end of the body and, as in etcd, at the first value that is no
  /// request. Do not call this again then.
  std::optional<std::string> next(const google::protobuf::Descriptor& type);
  /// Whether next() has stopped at something that is no request.
  bool malformed() const { return malformed_; }
  /// The number of bytes of the body that have been read.
  std::size_t position() const { return values_.position(); }

 private:
  /// What the streams of a thread hold together.
  struct Held {
    explicit Held(net::IoThread&) {}
    std::size_t bytes = 0;
  };
  StreamRequests(Held& held, std::string body);

  Held& held_;
  const std::string body_;
  JsonSequence values_;
  bool malformed_ = false;
};

}  // namespace etcdpp::gateway
