#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/result.h>
#include <etcdpp/base/shell_command.h>
#include <etcdpp/console/live_cluster.h>
#include <etcdpp/kubernetes/layout.h>

namespace etcdpp::inspect::log {
struct WalSource;
}  // namespace etcdpp::inspect::log

namespace etcdpp::console {

/// What a console shows: a running cluster, or files.
struct Subject {
  /// It must outlive the console. If it is null, there are `paths`.
  LiveCluster* cluster = nullptr;
  /// What the page calls the cluster.
  std::string title{};
  /// Data directories, log directories, databases and snapshots.
  std::vector<std::string> paths{};
  /// Only the keys with this prefix are read.
  base::Bytes prefix{};
  kubernetes::Layout layout{};
  /// Makes an empty directory, runs the work in it, and removes it. The console needs one for a snapshot of the
  /// cluster, and for the rows of a damaged database. It calls this from any thread, but only once at a time.
  using Work = std::function<base::Result<>(const std::string& directory)>;
  std::function<base::Result<>(const Work&)> in_scratch{};
  /// The beginning of the commands that the page shows: etcdppctl, with the flags that name the cluster.
  base::ShellCommand command{"etcdppctl"};
  /// What was fetched for those `paths` that are archives. It must outlive the console.
  std::map<std::string, const inspect::log::WalSource*> archives{};
};

/// One question of the page. page/types.d.ts lists the questions with their answers.
struct Question {
  std::string what;
  std::map<std::string, std::string, std::less<>> parameters{};
};

/// Answers the questions of the page of `etcdppctl ui`, with what `inspect`, `kubernetes` and a LiveCluster compute.
/// It only reads.
///
/// Long work runs in threads of its own. Until it is done, the answer is `{"pending": <progress>}`, and the page asks
/// again. An answer never has the contents of a Secret of Kubernetes, or a password. Threads: one at a time. The
/// destructor waits for the work that has begun.
class Console {
 public:
  /// Begins to read the files. It fails if a path has neither a database nor a log, or if there are more than
  /// kMaxPaths. `env` must outlive the console, and work in any thread.
  static base::Result<std::unique_ptr<Console>> open(base::Env& env, Subject subject);
  ~Console();

  /// The answer in JSON. If there is none, it is `{"error": <message>}`.
  std::string answer(const Question& question);

  /// The page as one file, with the answers for the overview, the space and the logs. It has keys, but no values. This
  /// waits for all work, and shows it on `terminal`, if that is not empty.
  std::string report(const base::ProgressBar::Sink& terminal);

  static constexpr std::size_t kMaxPaths = 9;

 private:
  class Answers;
  explicit Console(std::unique_ptr<Answers> answers);

  std::unique_ptr<Answers> answers_;
};

}  // namespace etcdpp::console
