#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include <etcdpp/base/result.h>

#include "page_file.h"

namespace etcdpp::bolt {

/// The list of free pages that a meta page points to. Its numbers are not checked, so any of them may be wrong.
class FreeList {
 public:
  /// Returns nothing if the page is not a free list.
  static base::Result<std::optional<FreeList>> open(const PageFile& pages, std::uint64_t number);

  /// The number of pages that follow its first one.
  std::uint64_t overflow() const { return overflow_; }
  /// Visits each number, with its position in the page. If damage ends the list early, returns what it is.
  using Visitor = std::function<void(std::uint64_t page, std::size_t offset)>;
  base::Result<std::optional<Fault>> each(const Visitor& visit) const;

 private:
  FreeList(const PageFile& pages, std::uint64_t number) : pages_(pages), number_(number) {}

  const PageFile& pages_;
  std::uint64_t number_;
  std::uint64_t overflow_ = 0;
  std::uint64_t count_ = 0;
  std::size_t at_ = kPageHead;
};

}  // namespace etcdpp::bolt
