#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/archive/upload.h>

namespace etcdpp::server {

/// These functions apply only to an archive in a directory. They ignore errors, which the next upload reports.

/// Removes the unfinished objects that earlier processes of this member have left in the folder of a timeline.
void remove_unfinished_objects(const archive::Writer& writer, const std::string& place,
                               const archive::Timeline& timeline);

/// If this member has archived here in format 1 (docs/formats/archive.md), returns the index before the first entry in
/// its WAL. That format held only complete segments, so the first timeline must start there to leave no gap.
std::optional<std::uint64_t> beginning_after_format_1(const archive::Writer& writer, const std::string& place);

}  // namespace etcdpp::server
