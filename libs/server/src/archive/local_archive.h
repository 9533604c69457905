#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/archive/upload.h>

namespace etcdpp::server {

/// What only an archive in a directory needs. Both functions ignore errors, which the next write reports.

/// Removes the unfinished objects that earlier processes of this member have left in the folder of a timeline.
void remove_unfinished_objects(const archive::Writer& writer, const std::string& place,
                               const archive::Timeline& timeline);

/// If the archive has chapters of format 1 from this member, this is the entry after which its log begins. Those
/// chapters lack the end of the log, so the first timeline must begin there to leave no gap.
std::optional<std::uint64_t> beginning_after_format_1(const archive::Writer& writer, const std::string& place);

}  // namespace etcdpp::server
