#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/inspect/database/source.h>

namespace etcdpp::inspect::database {

/// Sorts rows on disk. The values are in a temporary file, the keys in memory.
///
/// The destructor removes the file.
class Spill {
 public:
  struct Entry {
    Bucket bucket;
    base::Bytes key;
    std::uint64_t offset = 0;
    std::uint64_t size = 0;
  };

  /// The file gets a new name that begins with `stem`.
  static base::Result<std::unique_ptr<Spill>> create(base::Env& env, const std::string& stem);

  base::Result<> add(Bucket bucket, base::BytesView key, base::BytesView value);
  /// Sorts by bucket and key. If a row has several versions, one is kept: the one with the greatest index or term if
  /// the row is one of those, otherwise the one that was added last.
  base::Result<> sort();
  const std::vector<Entry>& entries() const { return entries_; }
  /// Removes rows, and returns their number.
  std::size_t remove_if(const std::function<bool(const Entry& entry)>& unwanted) { return std::erase_if(entries_, unwanted); }
  base::Result<base::Bytes> value(const Entry& entry);
  /// The number of rows that were found in several different versions.
  std::uint64_t ambiguous() const { return ambiguous_; }

 private:
  explicit Spill(base::TemporaryFile file) : file_(std::move(file)) {}
  base::Result<> flush();

  base::TemporaryFile file_;
  base::Bytes gathered_;
  std::uint64_t written_ = 0;
  std::uint64_t ambiguous_ = 0;
  std::vector<Entry> entries_;
};

}  // namespace etcdpp::inspect::database
