#pragma once

#include <string>

#include <etcdpp/inspect/database/lost_commit.h>
#include <etcdpp/inspect/database/source.h>

namespace etcdpp::inspect::database {

/// The two ways of salvage(): from the trees of the newer meta page, and from those of the other one.
base::Result<SalvageOutcome> salvage_newest_commit(base::Env& env, const std::string& file, Engine engine,
                                                   const SavedRowVisitor& visit);
base::Result<SalvageOutcome> salvage_older_commit(base::Env& env, const std::string& file, Engine engine,
                                                  const LostCommit& lost, const SavedRowVisitor& visit);

}  // namespace etcdpp::inspect::database
