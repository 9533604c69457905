#pragma once

#include <cstddef>
#include <utility>

#include <etcdpp/base/bytes.h>

namespace etcdpp::net {

/// A view into SharedBytes that keeps those bytes alive. The messages of many calls can contain the same piece.
class SharedPiece {
 public:
  SharedPiece(base::SharedBytes whole) : owner_(std::move(whole)), view_(owner_.view()) {}
  /// `piece` must be within `owner`.
  SharedPiece(base::SharedBytes owner, base::BytesView piece) : owner_(std::move(owner)), view_(piece) {}

  base::BytesView view() const { return view_; }
  std::size_t size() const { return view_.size(); }

 private:
  base::SharedBytes owner_;
  base::BytesView view_;
};

}  // namespace etcdpp::net
