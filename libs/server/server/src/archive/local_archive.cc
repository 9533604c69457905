#include "local_archive.h"

#include <algorithm>
#include <vector>

namespace etcdpp::server {

void remove_unfinished_objects(const archive::Writer& writer, const std::string& place,
                               const archive::Timeline& timeline) {
  if (objects::is_in_bucket(place)) return;
  const std::string folder = place + "/" + archive::folder_of(timeline) + "/";
  for (const std::string& name : writer.env.list(folder).value_or(std::vector<std::string>())) {
    const auto item = name.ends_with(".part") ? archive::parse_item(name.substr(0, name.rfind('.'))) : std::nullopt;
    if (item && item->member_id == writer.member_id && item->writer != archive::writer_id(writer.key(), writer.id))
      static_cast<void>(writer.env.remove(folder + name));
  }
}

std::optional<std::uint64_t> beginning_after_format_1(const archive::Writer& writer, const std::string& place) {
  if (objects::is_in_bucket(place)) return std::nullopt;
  const auto is_own_chapter = [&](const std::string& name) {
    const auto id = wal::parse_chapter_name(name);
    return id && id->member_id == writer.member_id;
  };
  if (std::ranges::none_of(writer.env.list(place).value_or(std::vector<std::string>()), is_own_chapter))
    return std::nullopt;
  const auto segments = wal::segments_in(writer.env, writer.log_directory);
  if (!segments) return std::nullopt;
  const wal::SegmentId first = segments->front();
  if (first.index > 1) return first.index - 1;
  // The log of a restored member also begins with entry 1, but does not have its keys.
  const auto facts = wal::read_segment(writer.env, writer.log_directory + "/" + wal::segment_name(first), first);
  return facts ? facts->needed_database : 1;
}

}  // namespace etcdpp::server
