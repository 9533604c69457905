#pragma once

#include "entry_view.h"

namespace etcdpp::inspect::log {

/// The oldest version of etcd that knows everything in an entry. It is the highest version of its messages, fields and
/// requests. As in etcd, an item without a known version counts as 3.0.
EtcdVersion minimal_version_of(const EntryView& entry);

}  // namespace etcdpp::inspect::log
