#pragma once

#include <string>

#include <etcdpp/history/archived_wal.h>

#include "flags.h"

namespace etcdpp::waldump {

/// Fetches the archive that the request names, and makes the request refer to the fetched files and their times.
base::Result<> fetch_archive(Request& request, history::ArchivedWal& archive, base::ProgressBar& progress);

/// Replaces the paths of the fetched files in a piece of output by the address of the archive.
std::string with_archive_address(std::string text, const history::ArchivedWal& archive, bool json);

}  // namespace etcdpp::waldump
