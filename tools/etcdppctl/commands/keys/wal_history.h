#pragma once

#include <string>

#include <etcdpp/history/archived_wal.h>
#include <etcdpp/inspect/database/printer.h>

#include "session/session.h"

namespace etcdpp::ctl {

/// `history --from`: prints the changes that an archive or a member's WAL records.
Outcome<> show_wal_history(Session& session, inspect::database::Printer& printer, const std::string& place,
                           const history::FetchOptions& options);

}  // namespace etcdpp::ctl
