#pragma once

#include <cstdint>

#include <etcdpp/base/env.h>
#include <etcdpp/packing/sink.h>

namespace etcdpp::packing {

/// Writes a stream to a temporary file, without fsync.
class FileSink final : public Sink {
 public:
  explicit FileSink(base::File& file) : file_(file) {}

  base::Result<> write(base::BytesView bytes) override {
    ETCDPP_TRY(file_.write_at(size_, bytes));
    size_ += bytes.size();
    return {};
  }
  base::Result<> finish() override { return {}; }

 private:
  base::File& file_;
  std::uint64_t size_ = 0;
};

}  // namespace etcdpp::packing
