#include "verdict_text.h"

#include <fmt/format.h>

namespace etcdpp::inspect::log {

std::string gaps_text(const LogCheck& check) {
  std::string text;
  for (const LogCheck::Gap& gap : check.gaps()) {
    text += fmt::format("; a gap from {} to {}", gap.first, gap.last);
    if (gap.snapshot) text += ", which a snapshot replaces";
  }
  return text;
}

void write_gaps(const LogCheck& check, TreeWriter& tree) {
  const std::vector<LogCheck::Gap> gaps = check.gaps();
  if (gaps.empty()) return;
  tree.open_list("gaps");
  for (const LogCheck::Gap& gap : gaps) {
    tree.open_object("");
    tree.number("first-index", gap.first);
    tree.number("last-index", gap.last);
    tree.boolean("snapshot", gap.snapshot);
    tree.close_object();
  }
  tree.close_list();
}

void write_verdict(const LogFiles& log, const LogWalker& walker, const Style& style, std::uint64_t shown, Output& out) {
  const LogCheck& check = walker.check();
  std::string& text = out.text();
  if (style.json) {
    TreeWriter tree(text, true);
    tree.open_object("");
    tree.bytes("log", log.name);
    tree.word("verdict", to_string(walker.ending()));
    tree.number("exit-code", static_cast<std::uint64_t>(walker.ending()));
    tree.number("frames", walker.frames());
    if (shown != walker.frames()) tree.number("shown", shown);
    if (check.first_index() > 0) {
      tree.number("first-index", check.first_index());
      tree.number("last-index", check.last_index());
    }
    write_gaps(check, tree);
    tree.bytes("segment", walker.verdict_path());
    tree.number("offset", walker.verdict_offset());
    tree.bytes("text", walker.text());
    tree.close_object();
    text += '\n';
  } else {
    const std::size_t begin = text.size();
    append_number(text, walker.frames());
    text += " frames";
    if (shown != walker.frames()) {
      text += ", ";
      append_number(text, shown);
      text += " shown";
    }
    if (check.first_index() > 0) {
      text += ", entries ";
      append_number(text, check.first_index());
      text += " to ";
      append_number(text, check.last_index());
      text += gaps_text(check);
    }
    text += "\nverdict: ";
    append_toned(text, to_string(walker.ending()), tone_of(walker.ending()), style.color);
    text += ": " + base::printable(walker.text()) + "\n";
    if (style.yaml) comment_out(text, begin);
  }
  out.whole();
}

}  // namespace etcdpp::inspect::log
