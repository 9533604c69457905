#include <etcdpp/archive/suspects.h>

namespace etcdpp::archive {

base::Result<> mark_suspects(const Folder& folder, const LastMatch& match) {
  ETCDPP_ASSIGN(const Listing listing, folder.listing());
  for (const Listing::Snapshot& snapshot : listing.snapshots) {
    if (snapshot.item.member_id != folder.writer.member_id || match.covers(snapshot.item)) continue;
    const std::string path = path_of(folder.timeline, snapshot.item);
    ETCDPP_ASSIGN(const auto marker, folder.store.put(path + std::string(kSuspectSuffix)));
    ETCDPP_TRY(marker->write("The shadow that wrote this base snapshot was later found to differ from the voters.\n"));
    ETCDPP_TRY(marker->finish());
    folder.writer.logger.warn("marked a base snapshot as suspect, so restores skip it",
                              {{"path", folder.store.address(path)}});
  }
  return {};
}

}  // namespace etcdpp::archive
