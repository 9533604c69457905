#include <etcdpp/archive/upload.h>

#include <etcdpp/packing/packing.h>

#include "chunk.h"

namespace etcdpp::archive {
namespace {

/// Adds the writer to the item, and sends what `fill` writes and finishes.
base::Result<Item> put_item(const Folder& folder, Item item,
                            const std::function<base::Result<>(packing::Sink&)>& fill) {
  item.member_id = folder.writer.member_id;
  item.writer = folder.writer.id;
  item.encrypted = !folder.writer.recipients.empty();
  ETCDPP_ASSIGN(const auto object, folder.store.put(path_of(folder.timeline, item)));
  ETCDPP_ASSIGN(const auto packed, packing::pack(folder.writer.recipients, *object));
  ETCDPP_TRY(fill(*packed));
  return item;
}

}  // namespace

base::Result<> Folder::list(const std::function<base::Result<>(const Item&)>& visit) const {
  const std::string prefix = folder_of(timeline) + "/";
  return store.list(prefix, [&](const objects::Object& object) {
    const auto item = parse_item(std::string_view(object.name).substr(prefix.size()));
    return item ? visit(*item) : base::Result<>();
  });
}

base::Result<Coverage> Folder::coverage() const {
  Coverage all(timeline);
  ETCDPP_TRY(list([&all](const Item& item) -> base::Result<> {
    all.add(item);
    return {};
  }));
  return all;
}

base::Result<Item> Folder::put_chunk(LogTail& tail, const LogTail::Entries& entries, std::uint64_t request_before,
                                     std::span<const Applied> moments) const {
  std::vector<wal::Moment> within;
  for (const wal::Moment& moment : moments)
    if (moment.index > entries.after && moment.index <= entries.last.index) within.push_back(moment);
  const Item item{.kind = Item::Kind::kChunk,
                  .end = entries.last,
                  .bytes = entries.bytes,
                  .after = entries.after,
                  .request_before = request_before,
                  .term = entries.last.term,
                  .request = entries.request};
  return put_item(*this, item, [&](packing::Sink& sink) -> base::Result<> {
    ChunkWriter chunk(sink, {writer.member_id, timeline.cluster_id}, within);
    ETCDPP_TRY(tail.read(entries, [&chunk](base::BytesView entry) { return chunk.add(entry); }));
    return chunk.finish();
  });
}

base::Result<Item> Folder::put_snapshot(exchange::Export& source, std::int64_t time,
                                        const exchange::Export::Pace& pace) const {
  ETCDPP_ASSIGN(const std::uint64_t size, source.measure(pace));
  const Item item{.end = {time, source.consistent_index(), source.revision()}, .bytes = size + bolt::Sha256::kSize};
  return put_item(*this, item, [&](packing::Sink& sink) -> base::Result<> {
    ETCDPP_ASSIGN(const auto digest, source.write([&sink](base::BytesView bytes) { return sink.write(bytes); }, pace));
    ETCDPP_TRY(sink.write({digest.data(), digest.size()}));
    return sink.finish();
  });
}

}  // namespace etcdpp::archive
