#pragma once

#include <string_view>

namespace etcdpp::wal {

/// The name of the fence: a directory among the segments of a WAL that lacks acknowledged entries.
///
/// etcd and earlier releases take it for a segment, cannot read it, and do not start. This library ignores it, and the
/// owner of the WAL creates and removes it (docs/formats/promises.md).
inline constexpr std::string_view kFenceName = "ffffffffffffffff-ffffffffffffffff.wal";

}  // namespace etcdpp::wal
