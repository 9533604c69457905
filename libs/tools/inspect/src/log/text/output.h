#pragma once

#include <string>

#include <etcdpp/base/bytes.h>
#include <etcdpp/inspect/log/dump.h>

namespace etcdpp::inspect::log {

/// Collects lines, and passes them on in large pieces. One owner.
class Output {
 public:
  explicit Output(const Sink& sink) : sink_(sink) {}

  /// Append the next line here, and call whole() after it.
  std::string& text() { return text_; }
  /// Ends a line. Returns false if nobody reads the output any more.
  bool whole() { return text_.size() < kPiece ? alive_ : flush(); }
  bool flush() {
    alive_ = alive_ && (text_.empty() || sink_(text_));
    text_.clear();
    return alive_;
  }
  bool alive() const { return alive_; }

 private:
  static constexpr std::size_t kPiece = 64 * 1024;
  const Sink& sink_;
  std::string text_;
  bool alive_ = true;
};

/// The meaning of a word. With `color`, the terminal shows it in a colour.
enum class Tone { kPlain, kGood, kWarning, kBad, kName, kDim };
void append_toned(std::string& out, std::string_view text, Tone tone, bool color);
Tone tone_of(Ending ending);

}  // namespace etcdpp::inspect::log
