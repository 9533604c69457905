#pragma once

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

namespace etcdpp::packing {

/// The receiving end of a stream of bytes. A sink that changes the bytes passes them on to the next one, so that a
/// chain of sinks compresses, encrypts and uploads without holding the whole stream.
///
/// Threads: one. After an error or after finish(), a sink may only be destroyed.
class Sink {
 public:
  virtual ~Sink() = default;
  virtual base::Result<> write(base::BytesView bytes) = 0;
  /// Ends the stream, also in the sinks that follow. What was written can be trusted only if this succeeds.
  virtual base::Result<> finish() = 0;
};

/// Collects a stream that is known to be small.
class BytesSink final : public Sink {
 public:
  base::Result<> write(base::BytesView more) override {
    bytes += more;
    return {};
  }
  base::Result<> finish() override {
    finished = true;
    return {};
  }

  base::Bytes bytes;
  bool finished = false;
};

}  // namespace etcdpp::packing
