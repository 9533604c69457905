#include "rebuilt_index.h"

#include <algorithm>
#include <utility>

namespace etcdpp::inspect::database {

base::Result<RebuiltIndex> rebuild_index(Context& context, Source& source, const std::function<bool(base::BytesView key)>& wanted) {
  RebuiltIndex out;
  ETCDPP_ASSIGN(out.marks, read_compaction_marks(source));
  source.show(context.progress, "reading keys");
  std::vector<mvcc::TreeIndex::RestoredRow> rows;
  std::vector<std::uint32_t> key_of_row;
  ETCDPP_TRY(scan_key_rows(context, source, [&](const KeyRow& row) -> base::Result<> {
    out.revision = row.at.revision.main;
    if (wanted && !wanted(row.kv.key)) return {};
    key_of_row.push_back(static_cast<std::uint32_t>(out.table.position(row.kv.key)));
    rows.push_back({.revision = row.at.revision,
                    .create_revision = row.kv.create_revision,
                    .version = row.kv.version,
                    .row_bytes = static_cast<std::uint32_t>(row.row.value.size()),
                    .tombstone = row.at.tombstone});
    return {};
  }));
  // The index is built in one pass from the rows in the order of their keys, which a counting sort finds.
  std::vector<std::uint32_t> next_place(out.table.size());
  for (const std::uint32_t key : key_of_row) ++next_place[key];
  std::uint32_t places = 0;
  for (const std::uint32_t key : out.table.in_order()) {
    out.keys.push_back(out.table.entries()[key].view());
    places += std::exchange(next_place[key], places);
  }
  std::vector<mvcc::TreeIndex::RestoredKey> sorted(rows.size());
  for (std::uint32_t row = 0; row < rows.size(); ++row) {
    const KeyTable::Entry& entry = out.table.entries()[key_of_row[row]];
    sorted[next_place[key_of_row[row]]++] = {entry.key, entry.key_size, row};
  }
  out.index.restore(sorted, rows.data());
  out.revision = std::max({std::int64_t{1}, out.revision, out.marks.in_force()});
  return out;
}

}  // namespace etcdpp::inspect::database
