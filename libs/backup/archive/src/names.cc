#include <etcdpp/archive/names.h>

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include <etcdpp/base/rfc3339.h>
#include <etcdpp/packing/packing.h>

namespace etcdpp::archive {
namespace {

constexpr int kHexadecimal = 16;
/// The top 16 bits of an Item::writer that continues with a fingerprint and 16 random bits.
constexpr std::uint64_t kFingerprintTag = 0xa9e1;

std::string compact_time(std::int64_t milliseconds) {
  std::string text = base::rfc3339(milliseconds);
  std::erase_if(text, [](char c) { return c == '-' || c == ':'; });
  return text;
}

/// The fields between the dashes of a name. A malformed one is 0, so the name does not come out the same again.
class NameFields {
 public:
  explicit NameFields(std::string_view name) : rest_(name) {}

  std::uint64_t number(int base = 10) {
    const std::string_view field = next();
    std::uint64_t value = 0;
    std::from_chars(field.begin(), field.end(), value, base);
    return value;
  }

  std::int64_t time() {
    std::string text(next());
    if (text.size() != std::string_view("20260301T120000.250Z").size()) return 0;
    text.insert(13, ":").insert(11, ":").insert(6, "-").insert(4, "-");
    return std::max<std::int64_t>(base::parse_rfc3339(text).value_or(0), 0);
  }

 private:
  std::string_view next() {
    const std::string_view field = rest_.substr(0, rest_.find('-'));
    rest_.remove_prefix(std::min(field.size() + 1, rest_.size()));
    return field;
  }

  std::string_view rest_;
};

}  // namespace

KeyId key_of(const Item& item) {
  if (!item.encrypted) return kNoEncryption;
  return item.writer >> 48 == kFingerprintTag ? (item.writer >> 16) & 0xffff'ffff : kUnknownKey;
}

std::uint64_t writer_id(KeyId key, std::uint64_t random) {
  return key >= kNoEncryption ? random : (kFingerprintTag << 48) | (key << 16) | (random & 0xffff);
}

std::string key_text(KeyId key) {
  if (key == kNoEncryption) return "none";
  return key == kUnknownKey ? "unknown" : fmt::format("{:08x}", key);
}

std::string id_of(const Timeline& timeline) {
  return fmt::format("{:016x}", timeline.id);
}

std::string folder_of(const Timeline& timeline) {
  return fmt::format("{}-{:016x}-{}", compact_time(timeline.began_milliseconds), timeline.cluster_id, id_of(timeline));
}

std::optional<Timeline> parse_timeline(std::string_view folder) {
  NameFields fields(folder);
  const Timeline timeline{fields.time(), fields.number(kHexadecimal), fields.number(kHexadecimal)};
  return folder_of(timeline) == folder ? std::optional(timeline) : std::nullopt;
}

std::string name_of(const Item& item) {
  const std::string rest =
      item.is_chunk() ? fmt::format("-{}-{:x}-{}-{:x}.wal", item.after, item.request_before, item.term, item.request)
                      : ".db";
  return fmt::format("{:020}-{}-{}-{:x}-{:x}-{}{}{}", item.end.index, item.end.revision,
                     compact_time(item.end.wall_milliseconds), item.member_id, item.writer, item.bytes, rest,
                     packing::packed_suffix(item.encrypted));
}

std::optional<Item> parse_item(std::string_view name) {
  NameFields fields(name);
  Item item{.encrypted = name.ends_with(".age")};
  item.end.index = fields.number();
  item.end.revision = static_cast<std::int64_t>(fields.number());
  item.end.wall_milliseconds = fields.time();
  item.member_id = fields.number(kHexadecimal);
  item.writer = fields.number(kHexadecimal);
  item.bytes = fields.number();
  if (name.contains(".wal")) {
    item.kind = Item::Kind::kChunk;
    item.after = fields.number();
    item.request_before = fields.number(kHexadecimal);
    item.term = fields.number();
    item.request = fields.number(kHexadecimal);
  }
  return item.after < item.end.index && name_of(item) == name ? std::optional(item) : std::nullopt;
}

}  // namespace etcdpp::archive
