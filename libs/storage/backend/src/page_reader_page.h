#pragma once

#include <memory>
#include <utility>

#include <etcdpp/backend/page_reader.h>

#include "page_view.h"

namespace etcdpp::backend {

/// A page and its bytes.
class PageReader::Page : public PageView {
 public:
  Page(std::uint64_t number, base::Bytes bytes) : Page(number, std::make_unique<base::Bytes>(std::move(bytes))) {}

 private:
  Page(std::uint64_t number, std::unique_ptr<base::Bytes> bytes) : PageView(number, *bytes), bytes_(std::move(bytes)) {}
  std::unique_ptr<base::Bytes> bytes_;
};

/// PageReader skips a meta page that it cannot read, because the other one may do. Before that counts as corruption,
/// this returns the error of the system. If there is none, the caller must read the meta pages again.
inline base::Result<> check_metas_readable(base::File& file, std::uint64_t page_size) {
  base::Bytes pages(2 * page_size, '\0');
  ETCDPP_TRY(file.read_at(0, pages.data(), pages.size()));
  return {};
}

}  // namespace etcdpp::backend
