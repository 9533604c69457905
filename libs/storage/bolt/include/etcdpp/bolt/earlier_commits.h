#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/bolt/reader.h>

namespace etcdpp::bolt {

/// The list of buckets of an earlier commit, from a page that has not been overwritten.
///
/// bbolt writes commits only to free pages, so the lists of the last few commits are usually still in the file. They
/// can show that a bucket has lost rows, which the newest commit alone cannot.
struct EarlierCommit {
  /// The page that has the list of buckets.
  std::uint64_t page = 0;
  /// Whether the older meta page leads to this commit. If so, its pages are complete, unless a crash interrupted a later commit.
  bool is_last_before = false;
  std::vector<Bucket> buckets;
};

/// Visits the earlier commits in the order of their pages. It reads the header of every page in the file. If the
/// visitor returns an error, the search ends with that error.
base::Result<> find_earlier_commits(const Reader& reader, const std::function<base::Result<>(const EarlierCommit&)>& visit);

/// The rows of a small bucket, which is stored inline in the list of buckets or on a single page. A later commit may
/// have reused that page. For a larger bucket, the result is empty.
std::vector<std::pair<base::Bytes, base::Bytes>> small_rows(const Reader& reader, const Bucket& bucket);

/// The keys on the root page of an earlier commit's bucket. For a leaf, these are its rows; for a branch, the first row
/// of each page below it. A later commit may have reused the page. The result is empty if it is neither a leaf nor a
/// branch.
std::vector<base::Bytes> root_keys(const Reader& reader, const Bucket& bucket);

/// Visits all keys of an earlier commit's bucket in order. Returns false if one of its pages has been overwritten; the
/// caller must then discard the visited keys. The scan recognises a reused page by its first key, which in an intact
/// bbolt tree is equal to the separator above the page.
base::Result<bool> scan_earlier_keys(const Reader& reader, const Bucket& bucket, const std::function<void(base::BytesView key)>& visit);

}  // namespace etcdpp::bolt
