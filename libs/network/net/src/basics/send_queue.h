#pragma once

#include <sys/uio.h>

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <etcdpp/net/shared_piece.h>

namespace etcdpp::net {

/// The part of an HTTP message that the other side has not taken yet: text, and in between pieces that others may share.
/// Only small pieces are copied.
class SendQueue {
 public:
  void append(std::string_view text) {
    text_.append(text);
    last_text_ += text.size();
    size_ += text.size();
  }
  /// Makes room for this many bytes of text at once. Otherwise, a large text with a line behind it could take twice its size.
  void reserve(std::size_t bytes) { text_.reserve(text_.size() + bytes); }
  void append(SharedPiece piece) {
    if (piece.size() <= kCopied) return append(piece.view());
    size_ += piece.size();
    shared_.push_back({std::exchange(last_text_, 0), std::move(piece)});
  }

  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  bool has_shared() const { return first_shared_ < shared_.size(); }

  /// The next bytes that are in one piece.
  std::string_view front() const {
    const std::size_t text = has_shared() ? shared_[first_shared_].text_before : last_text_;
    if (text > 0) return std::string_view(text_).substr(text_taken_, text);
    return has_shared() ? shared_[first_shared_].piece.view().substr(shared_taken_) : std::string_view();
  }
  /// The next bytes in several pieces, at most `most` bytes. Returns the number of pieces. They are valid until the next change.
  std::size_t gather(std::span<iovec> out, std::size_t most) const {
    std::size_t n = 0, text_at = text_taken_, taken = shared_taken_;
    const auto add = [&](std::string_view bytes) {
      bytes = bytes.substr(0, most);
      if (bytes.empty() || n == out.size()) return;
      out[n++] = {const_cast<char*>(bytes.data()), bytes.size()};
      most -= bytes.size();
    };
    for (std::size_t i = first_shared_; i < shared_.size() && n < out.size() && most > 0; ++i) {
      add(std::string_view(text_).substr(text_at, shared_[i].text_before));
      text_at += shared_[i].text_before;
      add(shared_[i].piece.view().substr(std::exchange(taken, 0)));
    }
    add(std::string_view(text_).substr(text_at));
    return n;
  }
  /// The other side takes this many bytes.
  void take(std::size_t bytes) {
    size_ -= bytes;
    while (bytes > 0) {
      const std::size_t n = std::min(bytes, front().size());
      bytes -= n;
      std::size_t& text = has_shared() ? shared_[first_shared_].text_before : last_text_;
      if (text > 0) {
        text -= n;
        text_taken_ += n;
      } else if (shared_taken_ += n; shared_taken_ == shared_[first_shared_].piece.size()) {
        shared_taken_ = 0;
        shared_[first_shared_++].piece = SharedPiece(base::SharedBytes());
      }
    }
    tidy();
  }
  void clear() { *this = SendQueue(); }

 private:
  static constexpr std::size_t kKept = 16 * 1024;
  static constexpr std::size_t kCopied = 512;

  struct Shared {
    std::size_t text_before;  // the size of the text between the previous piece and this one
    SharedPiece piece;
  };

  /// Frees what has been taken. A streamed message may never be taken completely.
  void tidy() {
    if (text_taken_ == text_.size()) {
      text_.clear();
      text_taken_ = 0;
      if (text_.capacity() > kKept) std::string().swap(text_);
    } else if (text_taken_ > kKept && text_taken_ * 2 > text_.size()) {
      text_.erase(0, std::exchange(text_taken_, 0));
    }
    if (first_shared_ * 2 >= shared_.size()) {
      shared_.erase(shared_.begin(), shared_.begin() + static_cast<std::ptrdiff_t>(std::exchange(first_shared_, 0)));
    }
  }

  std::string text_;
  std::size_t text_taken_ = 0;
  std::vector<Shared> shared_;
  std::size_t first_shared_ = 0;  // those before it have been taken
  std::size_t shared_taken_ = 0;  // the same, of this piece
  std::size_t last_text_ = 0;     // the size of the text behind the last piece
  std::size_t size_ = 0;
};

}  // namespace etcdpp::net
