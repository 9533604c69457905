#pragma once

namespace etcdpp::base {

/// Opens /dev/null as standard input, output or error if the parent process has closed it. Otherwise, the next file
/// that is opened gets the free number, and a log line for standard error could be written into a database.
///
/// Call this function in main(). The call also links in a hook that runs the function before any library is
/// initialised, because libraries open files too.
void hold_standard_files();

}  // namespace etcdpp::base
