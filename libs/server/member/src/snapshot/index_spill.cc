#include "index_spill.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/human_bytes.h>

namespace etcdpp::server {

IndexSpill::~IndexSpill() {
  if (file_ >= 0) ::close(file_);
}

void IndexSpill::start() {
  options_.post_to_apply([self = shared_from_this()] { self->begin_in_apply(); });
  options_.wake_apply();
}

// This wakes nobody, because it also runs while the member is destroyed. An idle apply loop steps once per second.
void IndexSpill::end() {
  ended_ = true;
  options_.post_to_apply([self = shared_from_this()]() mutable {
    if (self->regions_.empty()) return;
    if (const auto index = self->options_.index.lock()) index->take_memory_back(self->done_);
    // Closing a large file takes time.
    const Post run_slowly = self->options_.run_slowly;
    run_slowly([last = std::move(self)] {});
  });
}

void IndexSpill::begin_in_apply() {
  const auto index = options_.index.lock();
  if (!index || index->memory_bytes() < options_.min_bytes) return;
  if (index->memory_bytes() > options_.max_bytes) return give_up(base::errno_error(ENOSPC, options_.directory));
  regions_ = index->lend_memory();
  if (regions_.empty()) return index->take_memory_back(0);
  copy_region();
}

void IndexSpill::copy_region() {
  copy_.assign(regions_[done_].data(), regions_[done_].size());
  options_.run_slowly([self = shared_from_this()] { self->write_copy(); });
}

void IndexSpill::write_copy() {
  if (const auto written = write_and_sync(); !written) return give_up(written.error());
  options_.post_to_apply([self = shared_from_this()] { self->remap_region(); });
  options_.wake_apply();
}

base::Result<> IndexSpill::write_and_sync() {
  if (file_ < 0) file_ = ::open(options_.directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (file_ < 0) return base::errno_error(errno, options_.directory);
  const ssize_t written = ::pwrite(file_, copy_.data(), copy_.size(), static_cast<off_t>(offset_));
  // Without the sync, a failed write would be noticed only after the system had dropped the pages.
  if (written < 0 || ::fdatasync(file_) != 0) return base::errno_error(errno, options_.directory);
  if (static_cast<std::size_t>(written) < copy_.size()) return base::errno_error(ENOSPC, options_.directory);
  return {};
}

void IndexSpill::remap_region() {
  const auto index = options_.index.lock();
  if (!index || ended_) return;
  const std::span<char> region = regions_[done_];
  // A region that apply has changed since it was copied stays in memory.
  if (copy_ == base::BytesView(region.data(), region.size())) {
    // A failed mmap() with MAP_FIXED could leave a hole in the index, so the file is mapped elsewhere first.
    void* mapped =
        ::mmap(nullptr, region.size(), PROT_READ | PROT_WRITE, MAP_PRIVATE, file_, static_cast<off_t>(offset_));
    if (mapped == MAP_FAILED) return give_up(base::errno_error(errno, options_.directory));
    mapped = ::mremap(mapped, region.size(), region.size(), MREMAP_MAYMOVE | MREMAP_FIXED, region.data());
    ETCDPP_ASSERT(mapped == region.data(), "out of memory for the key index");
    offset_ += region.size();
  }
  if (++done_ < regions_.size()) return copy_region();
  options_.logger.info("moved the key index to disk while a snapshot arrives", {{"size", base::human_bytes(offset_)}});
}

void IndexSpill::give_up(const base::Error& error) const {
  options_.logger.info("cannot move the key index to disk, so the arriving snapshot needs memory for a second one",
                       {{"reason", error.message()}});
}

}  // namespace etcdpp::server
