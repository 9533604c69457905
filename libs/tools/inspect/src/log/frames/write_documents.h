#pragma once

#include <string>

#include <etcdpp/inspect/log/dump.h>

#include "log/entries/entry_view.h"

namespace etcdpp::inspect::log {

/// Describes the puts and deletions of an entry as documents in YAML, with the objects of Kubernetes decoded. If the
/// filter names a key or a prefix, only writes that concern it are described. The result is empty if there are none.
std::string write_documents(const EntryView& entry, const DumpOptions& options);

}  // namespace etcdpp::inspect::log
