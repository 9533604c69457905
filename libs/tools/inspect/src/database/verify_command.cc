#include "file_check.h"

namespace etcdpp::inspect::database {

namespace {

constexpr std::uint64_t kMostShown = 1'000;

class Findings {
 public:
  explicit Findings(Printer& printer) : printer_(printer) {}
  void add(const Problem& problem) {
    ++count_;
    if (shown_ >= kMostShown) return;
    ++shown_;
    printer_.print({{"where", Text{problem.where}}, {"problem", Text{problem.what}}});
  }
  void add_unlisted(std::uint64_t count) { count_ += count; }
  std::uint64_t count() const { return count_; }
  std::uint64_t unlisted() const { return count_ - shown_; }

 private:
  Printer& printer_;
  std::uint64_t count_ = 0;
  std::uint64_t shown_ = 0;
};

}  // namespace

base::Result<Exit> verify_command(Context& context) {
  ETCDPP_ASSIGN(const std::string file, find_database(context.env, context.options.path));
  ETCDPP_ASSIGN(const auto engine, detect_engine(context.env, file));
  if (!engine) return context.open(file).error();
  Findings findings(context.printer);
  const auto add = [&findings](const Problem& problem) { findings.add(problem); };
  ETCDPP_ASSIGN(const FileCheck check, check_file(context.env, file, *engine, context.progress, add, add));
  findings.add_unlisted(check.unlisted_problems);
  const bool in_use = check.in_use, only_behind = check.later_state && findings.count() == 0;
  if (check.later_state) findings.add(*check.later_state);
  context.progress.clear();
  const bool whole = findings.count() == 0;
  const char* verdict = whole && !in_use ? "whole" : in_use ? "the database is being written to: no verdict" : only_behind ? "valid, but the file has a later state" : "damaged";
  context.printer.print_list({{"file", Data{file}},
                              {"verdict", Text{verdict}},
                              {"problems", findings.count()},
                              field_if(findings.unlisted() > 0, "problems_not_listed", findings.unlisted()),
                              {"pages", check.pages},
                              field_if(check.free_pages.has_value(), "free_pages", check.free_pages.value_or(0)),
                              {"rows", check.rows}});
  return in_use ? Exit::kNoVerdict : whole ? Exit::kFine : Exit::kDamage;
}

}  // namespace etcdpp::inspect::database
