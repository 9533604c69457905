#include <etcdpp/mvcc/unreadable_rows.h>

#include <cstddef>
#include <system_error>
#include <vector>

#include <etcdpp/mvcc/range_reader.h>
#include <etcdpp/mvcc/revision.h>

namespace etcdpp::mvcc {

namespace {

constexpr std::size_t kRowsPerSearchSlice = 1'000;

bool is_readable(const RangeReader& reader, const RowKey& change) {
  const RowKeyBytes key(change.revision, change.tombstone);
  if (reader.view().buffers.find(key)) return true;
  const auto row = reader.transaction().get_row(key);
  reader.transaction().forget_joined();
  return row && *row;
}

/// Returns the number of changes of the key.
std::size_t read_changes(const RangeReader& reader, base::BytesView key,
                         const std::function<void(UnreadableRow)>& found) {
  const std::vector<RowKey> changes = reader.view().index.revisions(key, 1);
  for (std::size_t i = 0; i < changes.size(); ++i) {
    const std::int64_t revision = changes[i].revision.main;
    std::int64_t removed_at = i + 1 < changes.size() ? changes[i + 1].revision.main : 0;
    if (changes[i].tombstone) removed_at = revision + 1;
    if (removed_at != 0 && removed_at <= reader.compact_revision()) continue;
    if (!is_readable(reader, changes[i])) found({base::Bytes(key), revision, removed_at});
  }
  return changes.size();
}

}  // namespace

base::Result<> find_unreadable_rows(const Views& views, const std::function<bool()>& proceed,
                                    const std::function<void(UnreadableRow)>& found) {
  base::Bytes next;
  while (proceed()) {
    ETCDPP_ASSIGN(const RangeReader reader, RangeReader::open(views));
    for (std::size_t rows = 0; rows < kRowsPerSearchSlice;) {
      const auto key = reader.view().index.first_key_from(next);
      if (!key) return {};
      rows += read_changes(reader, *key, found);
      next.assign(*key);
      next.push_back('\0');
    }
  }
  return base::Error(std::make_error_code(std::errc::operation_canceled));
}

}  // namespace etcdpp::mvcc
