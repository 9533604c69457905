#pragma once

#include "log/walk/log_walker.h"
#include "output.h"
#include "text_out.h"

namespace etcdpp::inspect::log {

/// The entries that a log lacks in its middle: clauses to append to its range of entries, or the field `gaps`. Both add
/// nothing if there are none.
std::string gaps_text(const LogCheck& check);
void write_gaps(const LogCheck& check, TreeWriter& tree);

/// Writes the last line of each command that reads a log to its end: how the log ends, and the range of its entries.
/// `shown` is the number of frames that were printed.
void write_verdict(const LogFiles& log, const LogWalker& walker, const Style& style, std::uint64_t shown, Output& out);

}  // namespace etcdpp::inspect::log
