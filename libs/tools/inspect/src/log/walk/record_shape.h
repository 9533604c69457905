#pragma once

#include <etcdpp/wal/record.h>

namespace etcdpp::inspect::log {

/// Whether the data of a record has the form that etcd and etcdpp write for its type. No checksum covers the type, so
/// this is the only way to notice a changed one. It always works, because no two types have data of the same form. An
/// entry has type, term and index; a hard state has term, vote and commit. A term is never 0, and a conf change is
/// never empty.
bool has_shape_of_its_type(const wal::Record& record);

}  // namespace etcdpp::inspect::log
