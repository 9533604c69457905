#pragma once

#include <string>
#include <utility>

#include <etcdpp/inspect/database/command.h>

namespace etcdpp::inspect::database {

/// What a command needs when a program calls it, and nobody reads what it prints. The beginning of that is kept as JSON.
class QuietRun {
 public:
  QuietRun(base::Env& env, Options options, base::ProgressBar& progress) : options_(std::move(options)), context{env, printer_, progress, options_} {}

  const std::string& printed() {
    output_.flush();
    return printed_;
  }

 private:
  static constexpr std::size_t kKept = 64u << 10;
  std::string printed_;
  Output output_{[this](base::BytesView bytes) {
    if (printed_.size() < kKept) printed_.append(bytes);
    return true;
  }};
  Printer printer_{output_, Format::kJson};
  const Options options_;

 public:
  Context context;
};

/// The options for a file, and all others as they are by default.
inline Options options_for(const std::string& path) { return {.path = path, .other = {}, .key = {}, .prefix = {}, .bucket = {}, .only_key = {}, .bbolt = {}}; }

}  // namespace etcdpp::inspect::database
