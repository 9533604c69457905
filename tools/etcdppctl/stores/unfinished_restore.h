#pragma once

#include <optional>
#include <string>

#include <etcdpp/recovery/restore.h>

#include "past_sources.h"

namespace etcdpp::ctl {

// A script may run the same restore on each machine, and start each member at once. The first members then archive a
// new timeline before the last one is restored. That member must get their term instead of a higher one.

/// Returns the newest timeline of a cluster that was restored with these membership flags, if this member has not
/// archived to it yet and it is not the timeline being restored. Otherwise returns null.
const archive::Catalog* find_unfinished_restore(PastSources& sources, const recovery::NewMember& member);

/// Returns the term with which `options` give a member of that cluster, or nothing if it began with another state.
/// It may make a trial copy of the database in `scratch`. It fails if only a minority has archived to the timeline,
/// because this member may then have run there without archiving.
base::Result<std::optional<raft::Term>> term_to_join(const archive::Catalog& unfinished,
                                                     const recovery::NewMember& member,
                                                     recovery::RestoreOptions options, const std::string& scratch);

}  // namespace etcdpp::ctl
