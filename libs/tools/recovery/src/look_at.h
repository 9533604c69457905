#pragma once

#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/result.h>
#include <etcdpp/recovery/survey.h>

namespace etcdpp::recovery {

/// Where the log and the databases of one member are, or copies of them.
struct Places {
  /// What the user has named, or a part of it.
  std::string directory;
  /// A directory that need not have a log.
  std::string log;
  std::vector<std::string> databases;
  /// The caller has verified the checksums of the databases.
  bool verified = false;
};
Places places_in_data_directory(base::Env& env, const std::string& directory);

/// What to do if a member is using the files. kAccept reads its log as far as it is, and leaves out its database.
enum class Running { kRefuse, kAccept };

/// Reads all of these files. Nothing is an error that concerns a single file: MemberFiles tells it. `scratch` is the name of a
/// directory for what can be read of a damaged log. The error is kRunning.
base::Result<MemberFiles> look_at(base::Env& env, const Places& places, Running running, const std::string& scratch, base::ProgressBar& progress);

}  // namespace etcdpp::recovery
