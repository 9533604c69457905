#pragma once

#include <string>

#include <etcdpp/inspect/log/log_map.h>

#include "log/walk/frame_walker.h"

namespace etcdpp::inspect::log {

LogMap::Line line_of(const FoundFrame& frame);

/// Fills `json` and `yaml` of a page with a frame of the segment `path`.
void write_details(FoundFrame frame, const std::string& path, LogMap::Contents contents, LogMap::Page& page);

}  // namespace etcdpp::inspect::log
