#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

namespace etcdpp::bolt {

/// The layout of a database. A sizing pass computes it, and the meta pages contain it.
struct Plan {
  std::uint64_t page_size = 4096;
  std::uint64_t root = 0;
  std::uint64_t pages = 0;
  std::uint64_t rows = 0;
  std::uint64_t bytes() const { return pages * page_size; }
  friend bool operator==(const Plan&, const Plan&) = default;
};

/// Writes sorted rows as a bbolt database, in one stream from the bottom up: leaves as they fill, branches after their
/// children, the root last. The result passes `bbolt check`, and etcd starts on it.
///
/// The meta pages come first but contain the position of the root, which is known last. A stream therefore needs two
/// passes over the same rows: one through a sizing writer, which computes the Plan, and one that writes. A file needs
/// only one pass, because FileWriter fills in the meta pages at the end.
///
///     Writer sizing = Writer::sizing();
///     feed(sizing);                              // begin_bucket(), add()… in order of names and keys
///     ETCDPP_ASSIGN(const Plan plan, sizing.finish());
///     Writer writer = Writer::streaming(plan, send);
///     feed(writer);
///     ETCDPP_TRY(writer.finish());
///
/// Threads: one. Memory: two pages for each level of a tree, whatever the number of rows.
/// Errors: kBadRow (out of order, without a key, or too long), kOtherRows, and those of the sink.
/// Format: docs/formats/bbolt.md. As in bbolt, a bucket of up to a quarter of a page is stored inline in the list of
/// buckets. As in etcd, there is no free list.
class Writer {
 public:
  using Sink = std::function<base::Result<>(base::BytesView bytes)>;

  /// A writer that only computes the Plan.
  static Writer sizing(std::uint64_t page_size = 4096);
  /// A writer that writes everything. finish() fails if the rows are not those from which the plan was made.
  static Writer streaming(const Plan& plan, Sink sink);
  /// A writer that writes zeros instead of the meta pages. finish() returns the plan from which meta_pages() makes
  /// them.
  static Writer without_metas(std::uint64_t page_size, Sink sink);

  Writer(Writer&&) noexcept;
  ~Writer();

  /// Ends the previous bucket and begins this one. The names must ascend. A bucket may stay empty.
  base::Result<> begin_bucket(base::BytesView name);
  base::Result<> add(base::BytesView key, base::BytesView value);
  base::Result<Plan> finish();

  static constexpr std::size_t kLongestKey = 32'768;
  static constexpr std::size_t kLongestValue = (std::size_t{1} << 31) - 2;

 private:
  class Build;
  explicit Writer(std::unique_ptr<Build> build);
  std::unique_ptr<Build> build_;
};

/// The contents of pages 0 and 1.
base::Bytes meta_pages(const Plan& plan);

}  // namespace etcdpp::bolt
