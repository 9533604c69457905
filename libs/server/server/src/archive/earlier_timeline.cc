#include "earlier_timeline.h"

#include <string_view>
#include <tuple>

#include <etcdpp/archive/names.h>

namespace etcdpp::server {

base::Result<std::optional<archive::Timeline>> find_earlier_timeline(objects::Store& store, std::uint64_t cluster_id,
                                                                     const Membership& membership) {
  std::optional<archive::Timeline> newest;
  archive::Item last;
  const auto visit = [&](const objects::Object& object) -> base::Result<> {
    const std::string_view name = object.name;
    const auto timeline = archive::parse_timeline(name.substr(0, name.find('/')));
    if (!timeline || timeline->cluster_id != cluster_id) return {};
    const auto item = archive::parse_item(name.substr(name.find('/') + 1));
    if (item && (!newest || std::tie(*newest, last.end.index) < std::tie(*timeline, item->end.index))) {
      newest = timeline;
      last = *item;
    }
    return {};
  };
  // The name of a timeline begins with its year, so this prefix skips unrelated objects such as lost+found.
  ETCDPP_TRY(store.list("2", visit));
  if (!membership.removed(last.member_id)) newest.reset();
  return newest;
}

}  // namespace etcdpp::server
