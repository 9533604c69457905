#include <etcdpp/bolt/trailer.h>
#include <etcdpp/inspect/database/lost_commit.h>

#include "one_commit.h"
#include "row_check.h"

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
  bool in_use = false, only_behind = false;
  std::uint64_t rows = 0, pages = 0;
  std::optional<std::uint64_t> free_pages;
  const CommitWatch watch(context.env, file);
  const auto source = open_moving_source(context.env, file);
  if (!source) {
    findings.add({"the file", source.error().message()});
  } else {
    ETCDPP_ASSIGN(const FileFacts facts, (*source)->facts());
    pages = facts.pages;
    context.progress.begin("walking pages", 0);
    ETCDPP_ASSIGN(const PageCheck check, (*source)->check_pages());
    in_use = check.overtaken;
    free_pages = check.free_pages;
    for (const Problem& problem : check.problems) findings.add(problem);
    findings.add_unlisted(check.problem_count - check.problems.size());
    const auto lost = find_lost_commit(context.env, file);
    if (lost && lost->certain) findings.add(lost->problem);
    if (*engine == Engine::kBbolt) {
      ETCDPP_ASSIGN(const bolt::Trailer trailer, bolt::check_trailer(context.env, file));
      if (trailer == bolt::Trailer::kWrong) findings.add({"the last 32 bytes", "the SHA-256 at the end of the snapshot does not match the database"});
    }
    RowCheck check_rows([&](const Problem& problem) { findings.add(problem); });
    check_rows.run(**source, context.progress);
    rows = check_rows.rows();
    if (lost && !lost->certain) {
      only_behind = findings.count() == 0;
      findings.add(lost->problem);
    }
    // Rows of different commits do not have to match. If the file has changed meanwhile, the result says nothing about
    // it.
    in_use |= !watch.check();
  }
  context.progress.clear();
  const bool whole = findings.count() == 0;
  const char* verdict = whole && !in_use ? "whole" : in_use ? "the database is being written to: no verdict" : only_behind ? "valid, but the file has a later state" : "damaged";
  context.printer.print_list({{"file", Data{file}},
                              {"verdict", Text{verdict}},
                              {"problems", findings.count()},
                              field_if(findings.unlisted() > 0, "problems_not_listed", findings.unlisted()),
                              {"pages", pages},
                              field_if(free_pages.has_value(), "free_pages", free_pages.value_or(0)),
                              {"rows", rows}});
  return in_use ? Exit::kNoVerdict : whole ? Exit::kFine : Exit::kDamage;
}

}  // namespace etcdpp::inspect::database
