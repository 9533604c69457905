#include <etcdpp/archive/upload.h>

#include <set>

#include <etcdpp/archive/suspects.h>
#include <etcdpp/bolt/sha256.h>
#include <etcdpp/packing/packing.h>

#include "chunk.h"

namespace etcdpp::archive {
namespace {

/// Adds the writer to the item, and sends what `fill` writes and finishes.
base::Result<Item> put_item(const Folder& folder, Item item,
                            const std::function<base::Result<>(packing::Sink&)>& fill) {
  item.member_id = folder.writer.member_id;
  item.writer = writer_id(folder.writer.key(), folder.writer.id);
  item.encrypted = !folder.writer.recipients.empty();
  ETCDPP_ASSIGN(const auto object, folder.store.put(path_of(folder.timeline, item)));
  ETCDPP_ASSIGN(const auto packed, packing::pack(folder.writer.recipients, *object));
  ETCDPP_TRY(fill(*packed));
  return item;
}

}  // namespace

KeyId Writer::key() const {
  if (recipients.empty()) return kNoEncryption;
  std::set<base::Bytes> keys;
  for (const packing::Recipient& recipient : recipients) keys.insert(recipient.key);
  bolt::Sha256 hash;
  for (const base::Bytes& one : keys) hash.add(one);
  const bolt::Sha256::Digest digest = hash.digest();
  KeyId fingerprint = 0;
  for (std::size_t i = 0; i < 4; ++i) fingerprint = (fingerprint << 8) | static_cast<unsigned char>(digest[i]);
  return fingerprint;
}

base::Result<> Folder::list(const std::function<void(const Item&, const objects::Object&)>& visit) const {
  const std::string prefix = folder_of(timeline) + "/";
  return store.list(prefix, [&](const objects::Object& object) -> base::Result<> {
    if (const auto item = parse_item(without_suspect_suffix(std::string_view(object.name).substr(prefix.size()))))
      visit(*item, object);
    return {};
  });
}

base::Result<Listing> Folder::listing() const {
  // The modification times in a directory usually come from this member's own clock, so they prove nothing.
  const bool has_own_clock = objects::is_in_bucket(address());
  Listing found(timeline);
  std::set<std::string> suspects;
  const auto add = [&](const Item& item, const objects::Object& object) {
    if (object.name.ends_with(kSuspectSuffix))
      suspects.emplace(without_suspect_suffix(object.name));
    else if (object.size != 0 && !suspects.contains(object.name))
      found.add(item, has_own_clock ? object.modified_milliseconds : std::nullopt);
  };
  ETCDPP_TRY(list(add));
  // A marker is listed after its base snapshot, which a summary cannot take back.
  if (!suspects.empty()) {
    found = Listing(timeline);
    ETCDPP_TRY(list(add));
  }
  if (!found.all.is_ordered())
    return base::Error(std::make_error_code(std::errc::state_not_recoverable),
                       "the summary of " + address() + " is out of order")
        .with_next_step("Please report this bug");
  return found;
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
