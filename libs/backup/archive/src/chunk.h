#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include <etcdpp/archive/names.h>
#include <etcdpp/packing/sink.h>
#include <etcdpp/wal/segment_stream.h>

namespace etcdpp::archive {

/// The fields of a log entry that the archive needs, read without a copy. A malformed field reads as 0.
struct EntryHead {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  /// Empty unless it is a normal entry.
  base::BytesView data{};

  /// The id in the header of its request. It is made of a member's id, a time and a counter.
  std::uint64_t request() const;
};
EntryHead head_of(base::BytesView entry);

inline bool is_of_type(const wal::Record& record, wal::RecordType type) {
  return record.type == static_cast<std::int64_t>(type);
}

/// Writes committed entries as a segment of a log. The moments are in a crc record, whose data other readers ignore.
class ChunkWriter {
 public:
  ChunkWriter(packing::Sink& sink, const wal::Metadata& owner, const std::vector<wal::Moment>& moments);
  base::Result<> add(base::BytesView entry);
  /// Adds a hard state that commits all entries, and finishes the sink.
  base::Result<> finish();

 private:
  packing::Sink& sink_;
  wal::FrameEncoder encoder_;
  base::Bytes frames_;
  raft::HardState state_;
};

using ChunkVisitor = std::function<base::Result<>(const EntryHead& head, base::BytesView entry)>;

/// Visits the entries of a plain chunk, and returns its moments. The file may have any bytes.
/// Errors: packing::Errc::kDamaged unless it is whole and has what `item` says, and those of `visit` and the system.
base::Result<std::vector<wal::Moment>> read_chunk(std::unique_ptr<base::File> file, const Item& item,
                                                  const ChunkVisitor& visit);

}  // namespace etcdpp::archive
