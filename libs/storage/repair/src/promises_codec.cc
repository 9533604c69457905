#include "promises_codec.h"

#include <algorithm>
#include <type_traits>

#include <etcdpp/base/crc32c.h>

namespace etcdpp::repair {

namespace {

constexpr base::BytesView kMagic = "promises";
constexpr std::size_t kNumberBytes = 8;
constexpr std::size_t kCheckedBytes = kCopyBytes - kNumberBytes;

class FieldWriter {
 public:
  template <typename Number>
  void number(Number value) {
    bytes.resize(bytes.size() + kNumberBytes);
    base::put_le64(bytes.data() + bytes.size() - kNumberBytes, static_cast<std::uint64_t>(value));
  }
  void text(const std::string& value) {
    number(value.size());
    bytes += value;
  }
  template <typename T>
  bool present(const std::optional<T>& value) {
    number(value.has_value());
    return value.has_value();
  }
  template <typename T>
  void count(const std::vector<T>& values) {
    number(values.size());
  }

  base::Bytes bytes{kMagic};
};

/// Beyond the end of its bytes, it reads zeros, and is no longer `whole`.
class FieldReader {
 public:
  explicit FieldReader(base::BytesView bytes) : rest_(bytes) {}

  template <typename Number>
  void number(Number& value) {
    value = static_cast<Number>(next());
  }
  void number(Method& method) { method = kMethods[at_most(kMethods.size() - 1)]; }
  void text(std::string& value) { value = take(next()); }
  template <typename T>
  bool present(std::optional<T>& value) {
    if (next() != 0) value = T{};
    return value.has_value();
  }
  template <typename T>
  void count(std::vector<T>& values) {
    values.resize(at_most(rest_.size() / kNumberBytes));
  }

  bool whole = true;

 private:
  base::BytesView take(std::uint64_t size) {
    whole = whole && size <= rest_.size();
    const base::BytesView taken = rest_.substr(0, whole ? size : 0);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  std::uint64_t next() {
    const base::BytesView bytes = take(kNumberBytes);
    return whole ? base::get_le64(bytes.data()) : 0;
  }
  std::uint64_t at_most(std::uint64_t max) {
    const std::uint64_t value = next();
    whole = whole && value <= max;
    return whole ? value : 0;
  }

  base::BytesView rest_;
};

/// The order of the fields, for both directions.
template <typename Fields>
void visit_fields(Fields& fields, Copy& copy) {
  fields.number(copy.format);
  if (copy.format > kPromisesFormat) return;
  fields.number(copy.generation);
  Promises& promises = copy.promises;
  fields.number(promises.member_id);
  fields.number(promises.cluster_id);
  fields.number(promises.term);
  fields.number(promises.vote);
  fields.number(promises.segment);
  fields.number(promises.log_has_history);
  if (fields.present(promises.floor)) {
    fields.number(promises.floor->term);
    fields.number(promises.floor->log_term);
    fields.number(promises.floor->index);
  }
  if (fields.present(promises.underway)) {
    fields.number(promises.underway->method);
    fields.number(promises.underway->is_set_aside);
    fields.text(promises.underway->directory);
  }
  for (Promises::Tally& tally : promises.tallies) {
    fields.number(tally.count);
    fields.number(tally.last_milliseconds);
  }
  fields.text(promises.wal_dir);
  fields.count(promises.members);
  for (wal::MemberRecord& member : promises.members) {
    fields.number(member.id);
    fields.number(member.is_learner);
    fields.text(member.name);
    fields.count(member.peer_urls);
    for (std::string& url : member.peer_urls) fields.text(url);
  }
}

}  // namespace

base::Bytes encode_copy(Copy copy) {
  std::vector<wal::MemberRecord>& members = copy.promises.members;
  for (std::size_t described = members.size();;) {
    FieldWriter writer;
    visit_fields(writer, copy);
    if (writer.bytes.size() <= kCheckedBytes || members.empty()) {
      writer.bytes.resize(kCheckedBytes);
      writer.number(base::crc32c(0, writer.bytes));
      return std::move(writer.bytes);
    }
    if (described == 0) {
      members.pop_back();
    } else {
      members[--described].peer_urls.clear();
      members[described].name.clear();
    }
  }
}

std::optional<Copy> decode_copy(base::BytesView bytes) {
  if (bytes.size() != kCopyBytes || !bytes.starts_with(kMagic)) return std::nullopt;
  const base::BytesView checked = bytes.substr(0, kCheckedBytes);
  if (base::get_le64(bytes.data() + kCheckedBytes) != base::crc32c(0, checked)) return std::nullopt;
  FieldReader reader(checked.substr(kMagic.size()));
  Copy copy;
  visit_fields(reader, copy);
  return reader.whole ? std::optional(std::move(copy)) : std::nullopt;
}

}  // namespace etcdpp::repair
