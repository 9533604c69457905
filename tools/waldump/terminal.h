#pragma once

#include <chrono>

namespace etcdpp::waldump {

/// Whether to use colours: standard output is a terminal, TERM is not "dumb", and NO_COLOR is not set.
bool output_has_colors();
bool output_is_terminal();

/// Sleeps for at most this time. Returns false at once if nobody reads standard output any more.
bool wait_for_more(std::chrono::milliseconds time);

}  // namespace etcdpp::waldump
