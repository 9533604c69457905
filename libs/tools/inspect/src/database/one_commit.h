#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <etcdpp/inspect/database/source.h>

namespace etcdpp::inspect::database {

/// Opens a file of either format without holding on to a commit: the source moves on when a running member overwrites
/// what it reads. open_source() is built on this function.
base::Result<std::unique_ptr<Source>> open_moving_source(base::Env& env, const std::string& file);

/// The current revision: that of the last row, or that of the compaction if it is greater. It reads only a few rows.
base::Result<std::int64_t> newest_revision(Source& source);

/// Tells whether a member has committed to a file, for work that reads all pages and so cannot follow a member.
class CommitWatch {
 public:
  CommitWatch(base::Env& env, std::string file);
  /// Fails with overtaken() if there was a commit since the construction.
  base::Result<> check() const;

 private:
  std::optional<std::uint64_t> newest_transaction() const;

  base::Env& env_;
  const std::string file_;
  const std::optional<std::uint64_t> transaction_;
};

}  // namespace etcdpp::inspect::database
