#pragma once

#include <cstddef>
#include <utility>

namespace etcdpp::net {

/// Counts the memory of one kind that the clients of an I/O thread make it hold: the request headers of open calls, or
/// the answers that nobody has read.
class HeldMemory {
 public:
  explicit HeldMemory(std::size_t limit) : limit_(limit) {}
  HeldMemory(const HeldMemory&) = delete;
  HeldMemory& operator=(const HeldMemory&) = delete;

  std::size_t used() const { return used_; }
  bool crowded() const { return used_ >= limit_; }

 private:
  friend class HeldShare;
  const std::size_t limit_;
  std::size_t used_ = 0;
};

/// The part of one connection. Counting takes two additions. The owner decides what happens at the limit.
///
/// Limit: a connection may always hold `least` bytes, whatever the others hold, so no client is locked out. While the
/// thread has room, it may hold up to `most` bytes. Threads: the I/O thread.
class HeldShare {
 public:
  HeldShare(HeldMemory& all, std::size_t least, std::size_t most) : all_(all), least_(least), most_(most) {}
  HeldShare(const HeldShare&) = delete;
  HeldShare& operator=(const HeldShare&) = delete;
  ~HeldShare() { remove(used_); }

  void add(std::size_t bytes) {
    used_ += bytes;
    all_.used_ += bytes;
  }
  void remove(std::size_t bytes) {
    used_ -= bytes;
    all_.used_ -= bytes;
  }
  void set(std::size_t bytes) {
    remove(used_);
    add(bytes);
  }
  bool has_room() const { return used_ < least_ || (used_ < most_ && !all_.crowded()); }
  std::size_t used() const { return used_; }

 private:
  HeldMemory& all_;
  const std::size_t least_;
  const std::size_t most_;
  std::size_t used_ = 0;
};

/// The part of a share that one object holds. The destructor returns it. It must not outlive the share.
class HeldCharge {
 public:
  HeldCharge() = default;
  HeldCharge(HeldShare& share, std::size_t bytes) : share_(&share), bytes_(bytes) { share.add(bytes); }
  HeldCharge(HeldCharge&& other) noexcept : share_(std::exchange(other.share_, nullptr)), bytes_(std::exchange(other.bytes_, 0)) {}
  HeldCharge& operator=(HeldCharge&& other) noexcept {
    std::swap(share_, other.share_);
    std::swap(bytes_, other.bytes_);
    return *this;
  }
  ~HeldCharge() {
    if (share_ != nullptr) share_->remove(bytes_);
  }

  explicit operator bool() const { return share_ != nullptr; }
  void set(std::size_t bytes) {
    share_->remove(std::exchange(bytes_, bytes));
    share_->add(bytes);
  }

 private:
  HeldShare* share_ = nullptr;
  std::size_t bytes_ = 0;
};

}  // namespace etcdpp::net
