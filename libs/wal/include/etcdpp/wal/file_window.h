#pragma once

#include <algorithm>
#include <cstdint>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>

namespace etcdpp::wal {

/// Reads a file forward, and returns views into its buffer. It reads a quarter of a megabyte at a time, or more if one
/// view needs more. Threads: one. `Source` is any type that has size() and read_at() like base::File.
template <typename Source>
class Window {
 public:
  /// Begins to read `source`, which must live until the next attach() or until the window is destroyed. Call attach() again
  /// with the same file to see what was written in the meantime.
  base::Result<> attach(Source& source) {
    source_ = &source;
    bytes_.clear();
    offset_ = 0;
    ETCDPP_ASSIGN(size_, source.size());
    return {};
  }
  /// The size of the file when attach() was called. What is written later is not visible.
  std::uint64_t size() const { return size_; }

  /// Returns `length` bytes at `offset`, or fewer at the end of the file. They are valid until the next call.
  base::Result<base::BytesView> view(std::uint64_t offset, std::size_t length) {
    length = static_cast<std::size_t>(std::min<std::uint64_t>(length, size_ > offset ? size_ - offset : 0));
    if (length == 0) return base::BytesView();
    if (offset < offset_ || offset + length > offset_ + bytes_.size()) {
      bytes_.resize(static_cast<std::size_t>(std::min<std::uint64_t>(std::max(length, kSize), size_ - offset)));
      ETCDPP_ASSIGN(const std::size_t got, source_->read_at(offset, bytes_.data(), bytes_.size()));
      bytes_.resize(got);
      offset_ = offset;
    }
    return base::BytesView(bytes_).substr(static_cast<std::size_t>(offset - offset_), length);
  }

 private:
  static constexpr std::size_t kSize = 256 * 1024;
  Source* source_ = nullptr;
  std::uint64_t size_ = 0;
  std::uint64_t offset_ = 0;
  base::Bytes bytes_;
};

using FileWindow = Window<base::File>;

}  // namespace etcdpp::wal
