#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/auth/state.h>
#include <etcdpp/base/bytes.h>

namespace etcdpp::auth {

/// etcd's buckets `auth`, `authUsers` and `authRoles` (docs/formats/buckets.md).
enum class Table : std::uint8_t { kSettings, kUsers, kRoles };

/// A write to one of the three buckets.
struct Row {
  Table table = Table::kSettings;
  std::string key;
  /// Without a value, the row is deleted.
  std::optional<std::string> value;
};

/// The row that holds the revision of users and roles. A new database gets it without a log entry.
Row revision_row(std::uint64_t revision);

/// Makes a State from the rows of a database, which may come in any order. One owner.
class StateLoader {
 public:
  /// Returns false if the row cannot be decoded. That user or role then does not exist, and so has no rights.
  bool add(Table table, base::BytesView key, base::BytesView value);
  std::shared_ptr<const State> finish() &&;

 private:
  bool enabled_ = false;
  std::uint64_t revision_ = 1;
  std::vector<authpb::User> users_;
  std::vector<authpb::Role> roles_;
};

}  // namespace etcdpp::auth
