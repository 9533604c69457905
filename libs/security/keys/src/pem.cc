#include <etcdpp/keys/pem.h>

#include <algorithm>
#include <optional>
#include <utility>

#include <etcdpp/base/base64.h>
#include <etcdpp/base/bytes.h>

namespace etcdpp::keys {
namespace {

constexpr std::string_view kBegin = "-----BEGIN ";
constexpr std::string_view kEnd = "-----END ";
constexpr std::string_view kDashes = "-----";
constexpr std::size_t kMaxBroken = 100;
constexpr std::size_t kLongestShownType = 64;

/// Takes the next line from `text`, without the blanks at its end.
std::string_view take_line(std::string_view& text) {
  const std::size_t end = text.find('\n');
  std::string_view line = text.substr(0, end);
  text.remove_prefix(std::min(text.size(), line.size() + 1));
  if (end != std::string_view::npos && line.ends_with('\r')) line.remove_suffix(1);
  return line.substr(0, line.find_last_not_of(" \t") + 1);
}

/// The type in a line that begins with `mark`.
std::optional<std::string_view> type_after(std::string_view mark, std::string_view line) {
  if (line.size() < mark.size() + kDashes.size() || !line.ends_with(kDashes)) return std::nullopt;
  return line.substr(mark.size(), line.size() - mark.size() - kDashes.size());
}

class PemParser {
 public:
  PemText run(std::string_view text) {
    for (number_ = 1; !text.empty(); ++number_) {
      const std::string_view line = take_line(text);
      if (line.starts_with(kBegin) && line.rfind(kBegin) == 0) {
        begin(line);
      } else if (line.starts_with(kEnd)) {
        end(line);
      } else if (line.starts_with('#') && line.contains(kDashes)) {
        give_up("has no END");
        end_is_expected_ = line.contains(kBegin);
      } else if (line.contains(kBegin)) {
        misplaced_begin(line);
      } else if (open_) {
        add(line);
      }
    }
    give_up("has no END");
    return std::move(found_);
  }

 private:
  void begin(std::string_view line) {
    give_up("has no END");
    const auto type = type_after(kBegin, line);
    if (!type) return note_line("does not end with five dashes");
    open_.emplace(PemBlock{.type = std::string(*type), .der = {}, .line = number_});
    digits_.clear();
    has_headers_ = has_body_ = false;
  }

  void misplaced_begin(std::string_view line) {
    give_up("has no END");
    note_line(line.starts_with("\xef\xbb\xbf") ? "has a byte order mark before BEGIN"
                                               : "has blanks or other text before BEGIN");
  }

  void add(std::string_view line) {
    if (!has_body_ && line.contains(':')) {
      has_headers_ = true;
      open_->encrypted |= line.contains("ENCRYPTED");
      return;
    }
    has_body_ = true;
    for (const char c : line) {
      if (c != ' ' && c != '\t' && c != '\r') digits_ += c;
    }
  }

  void end(std::string_view line) {
    if (!open_) {
      if (!end_is_expected_) note_line("has an END without a BEGIN");
    } else if (line.contains(kBegin)) {
      give_up("lacks the line break after its END, so the next block is lost too");
      return;
    } else if (type_after(kEnd, line) != open_->type) {
      give_up("has an END of another form");
    } else if (has_headers_ && !has_body_) {
      give_up("has only headers");
    } else if (digits_.size() % 4 != 0 || digits_.find_first_of("-_") != std::string::npos ||
               !base::decode_base64(digits_, open_->der)) {
      give_up("is not valid base64");
    } else {
      found_.blocks.push_back(std::move(*open_));
      open_.reset();
    }
    end_is_expected_ = false;
  }

  void give_up(const char* why) {
    if (open_) note(open_->name() + " " + why);
    open_.reset();
  }
  void note_line(const char* why) { note("line " + std::to_string(number_) + " " + why); }
  void note(std::string text) {
    end_is_expected_ = true;
    if (found_.broken.size() < kMaxBroken) found_.broken.push_back(std::move(text));
  }

  PemText found_;
  std::size_t number_ = 0;
  std::optional<PemBlock> open_;
  std::string digits_;
  bool has_headers_ = false;
  bool has_body_ = false;
  /// The next END belongs to a block that is listed as broken already, or whose BEGIN is a comment.
  bool end_is_expected_ = false;
};

}  // namespace

std::string PemBlock::name() const {
  return "the block " + base::printable(std::string_view(type).substr(0, kLongestShownType)) + " in line " +
         std::to_string(line);
}

PemText read_pem(std::string_view text) {
  return PemParser().run(text);
}

}  // namespace etcdpp::keys
