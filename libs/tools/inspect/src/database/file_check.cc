#include "file_check.h"

#include <etcdpp/bolt/trailer.h>

#include "one_commit.h"

namespace etcdpp::inspect::database {

base::Result<FileCheck> check_file(base::Env& env, const std::string& file, Engine engine, base::ProgressBar& progress,
                                   const RowCheck::Report& damage, const RowCheck::Report& oddity) {
  const CommitWatch watch(env, file);
  const auto source = open_moving_source(env, file);
  if (!source) {
    damage({"the file", source.error().message()});
    return FileCheck();
  }
  ETCDPP_ASSIGN(const FileFacts facts, (*source)->facts());
  progress.begin("walking pages", 0);
  ETCDPP_ASSIGN(const PageCheck pages, (*source)->check_pages());
  for (const Problem& problem : pages.problems) damage(problem);
  const auto lost = find_lost_commit(env, file);
  if (lost && lost->certain) damage(lost->problem);
  if (engine == Engine::kBbolt) {
    ETCDPP_ASSIGN(const bolt::Trailer trailer, bolt::check_trailer(env, file));
    if (trailer == bolt::Trailer::kWrong)
      damage({"the last 32 bytes", "the SHA-256 at the end of the snapshot does not match the database"});
  }
  RowCheck rows(damage, oddity);
  rows.run(**source, progress);
  // Rows of different commits do not have to match.
  return FileCheck{.in_use = pages.overtaken || !watch.check(),
                   .unlisted_problems = pages.problem_count - pages.problems.size(),
                   .later_state = lost && !lost->certain ? std::optional(lost->problem) : std::nullopt,
                   .rows = rows.rows(),
                   .pages = facts.pages,
                   .free_pages = pages.free_pages};
}

}  // namespace etcdpp::inspect::database
