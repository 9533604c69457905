#pragma once

#include <lmdb.h>

#include <cstdint>
#include <string_view>

#include <etcdpp/base/result.h>

#include "environment.h"
#include "page_view.h"
#include "tree_root.h"

namespace etcdpp::backend {

/// The error kCorrupt, with file and page.
base::Error damaged_page(const Environment& environment, std::uint64_t number, const char* what);

/// Describes what is wrong with a mapped branch or leaf page, or returns null. It checks only the bounds.
inline const char* look_at(const Environment& environment, std::uint64_t number, PageView& page) {
  if (!environment.has_pages(number)) return "cannot be read, or is outside of the file";
  const MappedFile& map = environment.map();
  page = PageView(number, {map.page(number), map.page_size()});
  return page.check_bounds();
}
/// Returns the page, or the fault as an error.
base::Result<PageView> mapped_page(const Environment& environment, std::uint64_t number);

/// The stored bytes of a row of a checked leaf, wherever they are.
base::Result<base::BytesView> mapped_value(const Environment& environment, const PageView& leaf, std::size_t at);

/// Decodes the record of a tree.
base::Result<TreeRoot> mapped_root(const Environment& environment, const char* record);
/// Finds the root of a named tree. The page that contains its record is checked.
base::Result<TreeRoot> mapped_root(const Environment& environment, MDB_txn* transaction, std::string_view tree);

}  // namespace etcdpp::backend
