#include <etcdpp/bolt/earlier_commits.h>

#include <algorithm>
#include <optional>

#include <etcdpp/bolt/errc.h>

#include "page_file.h"

namespace etcdpp::bolt {

namespace {

// The buckets on a page that contains only buckets. For any other page, the result is empty.
std::vector<Bucket> listed_buckets(const Page& page) {
  std::vector<Bucket> buckets;
  if (!page.is_leaf() || page.check()) return buckets;
  for (std::size_t i = 0; i < page.count(); ++i) {
    auto bucket = page.is_bucket(i) ? decode_bucket(page.key(i), page.value(i)) : std::nullopt;
    if (!bucket) return {};
    buckets.push_back(std::move(*bucket));
  }
  return buckets;
}

// For a bucket that is stored within its list, this returns its inline page.
std::optional<Page> root_page(const Reader& reader, const Bucket& bucket) {
  if (bucket.root != 0) {
    auto page = reader.pages().read(bucket.root);
    return page ? std::optional(std::move(*page)) : std::nullopt;
  }
  Page page{base::BytesView(bucket.inline_page)};
  return page.check() ? std::nullopt : std::optional(std::move(page));
}

class KeyWalk {
 public:
  KeyWalk(const Reader& reader, const std::function<void(base::BytesView key)>& visit)
      : pages_(reader.pages()), pages_left_(reader.meta().pages), visit_(visit) {}

  // `first` is the separator in the page above. It is empty for the root.
  base::Result<bool> descend(std::uint64_t number, base::BytesView first, std::optional<base::BytesView> end, std::size_t depth) {
    // If there are more pages than the file has, the pages lead to each other.
    if (depth >= kDeepestTree || pages_left_-- == 0) return false;
    const auto page = pages_.read(number, Reader::kMostBytesHeld - bytes_held_);
    if (!page) {
      if (page.error().code == make_error_code(Errc::kDamaged) || page.error().code == make_error_code(Errc::kTooLarge)) return false;
      return page.error();
    }
    if (page->count() == 0) return first.empty();
    if (!first.empty() && page->key(0) != first) return false;
    bytes_held_ += page->size();
    for (std::size_t i = 0; i < page->count(); ++i) {
      const base::BytesView key = page->key(i);
      if ((i > 0 && key <= page->key(i - 1)) || (end && key >= *end)) return false;
      if (page->is_leaf()) {
        if (page->is_bucket(i)) return false;
        visit_(key);
        continue;
      }
      ETCDPP_ASSIGN(const bool untouched, descend(page->child(i), key, i + 1 < page->count() ? std::optional(page->key(i + 1)) : end, depth + 1));
      if (!untouched) return false;
    }
    bytes_held_ -= page->size();
    return true;
  }

 private:
  const PageFile& pages_;
  std::uint64_t pages_left_;
  std::uint64_t bytes_held_ = 0;
  const std::function<void(base::BytesView key)>& visit_;
};

}  // namespace

base::Result<> find_earlier_commits(const Reader& reader, const std::function<base::Result<>(const EarlierCommit&)>& visit) {
  const std::uint64_t pages = std::min(reader.meta().pages, reader.file_size() / reader.meta().page_size);
  for (std::uint64_t number = 2; number < pages; ++number) {
    if (number == reader.meta().root) continue;
    const auto page = reader.pages().read_head_checked(number);
    // A page that cannot be read is free, or verify() reports it.
    if (!page) continue;
    EarlierCommit commit{number, false, listed_buckets(*page)};
    for (const auto& meta : reader.metas()) commit.is_last_before |= meta && meta->root == number;
    if (!commit.buckets.empty()) ETCDPP_TRY(visit(commit));
  }
  return {};
}

std::vector<std::pair<base::Bytes, base::Bytes>> small_rows(const Reader& reader, const Bucket& bucket) {
  std::vector<std::pair<base::Bytes, base::Bytes>> rows;
  const auto page = root_page(reader, bucket);
  if (!page || !page->is_leaf()) return rows;
  for (std::size_t i = 0; i < page->count(); ++i) rows.emplace_back(page->key(i), page->value(i));
  return rows;
}

std::vector<base::Bytes> root_keys(const Reader& reader, const Bucket& bucket) {
  std::vector<base::Bytes> keys;
  const auto page = root_page(reader, bucket);
  if (!page) return keys;
  for (std::size_t i = 0; i < page->count(); ++i)
    if (page->is_branch() || !page->is_bucket(i)) keys.emplace_back(page->key(i));
  return keys;
}

base::Result<bool> scan_earlier_keys(const Reader& reader, const Bucket& bucket, const std::function<void(base::BytesView key)>& visit) {
  if (bucket.root == 0) {
    for (const base::Bytes& key : root_keys(reader, bucket)) visit(key);
    return true;
  }
  KeyWalk walk(reader, visit);
  return walk.descend(bucket.root, {}, std::nullopt, 0);
}

}  // namespace etcdpp::bolt
