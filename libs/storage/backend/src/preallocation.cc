#include "preallocation.h"

#include <algorithm>
#include <bit>

#include "environment.h"

namespace etcdpp::backend {

namespace {

constexpr std::uint64_t kSmallestPiece = 512u << 10;
constexpr std::uint64_t kSmallestStep = 4u << 20;
constexpr std::uint64_t kLargestStep = 64u << 20;

// 1/32 of the file, so that the preallocated space of a small database is not larger than the database.
std::uint64_t step_at(std::uint64_t bytes) { return std::clamp(bytes / 32 / kSmallestStep * kSmallestStep, kSmallestStep, kLargestStep); }

}  // namespace

base::Result<> Preallocation::reserve(std::uint64_t bytes) {
  if (covers(bytes)) return {};
  const std::uint64_t step = step_at(bytes);
  auto allocated = allocate((bytes + step - 1) / step * step);
  // The disk may still have room for less than a whole step.
  if (!allocated && allocated.error().code == Errc::kNoSpace) return allocate(bytes);
  return allocated;
}

base::Result<> Preallocation::reserve_towards(std::uint64_t bytes) {
  const auto is_full = [](const base::Result<>& result) { return !result && result.error().code == Errc::kNoSpace; };
  auto reserved = reserve(bytes);
  if (!is_full(reserved)) return reserved;
  ETCDPP_TRY(adopt_file());
  for (std::uint64_t piece = std::bit_floor(bytes - std::min(bytes, reserved_)); piece >= kSmallestPiece; piece /= 2) {
    reserved = allocate(std::min(bytes, reserved_ + piece));
    if (!reserved && !is_full(reserved)) return reserved;
  }
  return {};
}

base::Result<> Preallocation::adopt_file() {
  ETCDPP_ASSIGN(const std::uint64_t size, file_->size());
  auto allocated = allocate(size);
  return !allocated && allocated.error().code == Errc::kNoSpace ? base::Result<>() : allocated;
}

base::Result<> Preallocation::release(std::uint64_t bytes) {
  if (bytes == 0) return {};
  reserved_ -= bytes;
  return file_->truncate(reserved_);
}

bool Preallocation::cannot_grow() {
  const auto size = file_->size();
  if (!size) return false;
  const auto allocated = allocate(*size + kSmallestPiece);
  return !allocated && allocated.error().code == Errc::kNoSpace;
}

base::Result<> Preallocation::allocate(std::uint64_t bytes) {
  const std::uint64_t wanted = std::min(bytes, map_size_);
  if (wanted <= reserved_) return {};
  if (auto allocated = file_->allocate(wanted); !allocated) {
    const std::error_code& code = allocated.error().code;
    if (code.category() == std::generic_category()) return engine_error(code.value(), allocated.error().context);
    return base::Error(std::move(allocated.error()));
  }
  reserved_ = wanted;
  return {};
}

base::Result<std::uint64_t> Preallocation::give_back(std::uint64_t bytes) {
  ETCDPP_ASSIGN(const std::uint64_t size, file_->size());
  const std::uint64_t left = size - std::min(size, bytes);
  ETCDPP_TRY(file_->truncate(left));
  reserved_ = std::min(reserved_, left);
  return left;
}

}  // namespace etcdpp::backend
