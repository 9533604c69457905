#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/bolt/reader.h>

namespace etcdpp::bolt {

/// A fault in a database, and its place.
struct Problem {
  std::uint64_t page = 0;
  /// The position in the file.
  std::uint64_t offset = 0;
  std::string what;
};

/// The result of verify().
struct Verdict {
  std::uint64_t pages = 0;
  std::uint64_t reached_pages = 0;
  std::uint64_t free_pages = 0;
  std::uint64_t buckets = 0;
  std::uint64_t rows = 0;
  /// The first kMostProblems faults. `problem_count` is the total number.
  std::vector<Problem> problems;
  std::uint64_t problem_count = 0;
  /// The file changed while it was read, so the reported faults may not be real.
  bool overtaken = false;

  bool whole() const { return problem_count == 0 && !overtaken; }
  static constexpr std::size_t kMostProblems = 1'000;
};

/// Checks a whole database, and continues after damage so that it reports all of it. It checks what `bbolt check` does:
/// that each page is reached exactly once, the inline buckets, and the free list (in order, in range, without pages of
/// a tree, complete). It also checks the checksums of both meta pages, the length of the file, the header and the
/// bounds of each page, and the order of the keys within a page and against the branches above.
///
/// Memory: one bit per page. Errors: only those of reading the file.
base::Result<Verdict> verify(Reader& reader);

}  // namespace etcdpp::bolt
