#include "swap.h"

#include <functional>

namespace etcdpp::inspect::log {

namespace {
constexpr base::BytesView kProtobufMagic("k8s\0", 4);
}  // namespace

std::optional<CompareAndSwap> read_swap(const EntryView& entry) {
  if (entry.kind != "txn") return std::nullopt;
  std::optional<CompareAndSwap> swap;
  const auto is_only_compare = [&](const Compare& compare) {
    if (swap || compare.target != Compare::kMod || compare.wanted != Compare::kEqual) return false;
    swap = CompareAndSwap{.key = compare.key, .expected = compare.number};
    return compare.end.empty() && compare.number >= 0;
  };
  const auto is_only_write = [&](std::uint32_t what, base::BytesView body) {
    if (!swap->operation.empty()) return false;
    swap->operation = body;
    if (what == kOpPut) return swap->put.emplace(read_put(body)).key == swap->key;
    const Range range = read_range(body, true);
    return what == kOpDelete && range.key == swap->key && range.end.empty();
  };
  const auto is_read = [](std::uint32_t what, base::BytesView) { return what == kOpRange; };
  if (!each_compare(entry.body, is_only_compare) || !swap || !each_operation(entry.body, true, is_only_write) ||
      swap->operation.empty() || !each_operation(entry.body, false, is_read))
    return std::nullopt;
  return swap;
}

bool is_kubernetes_value(base::BytesView value) {
  if (value.starts_with(kProtobufMagic) || value.starts_with("k8s:enc:")) return true;
  return (value.starts_with(R"({"apiVersion":")") || value.starts_with(R"({"kind":")")) && value.contains(R"("uid":")");
}

std::uint64_t uid_hash(base::BytesView value) {
  constexpr std::size_t kUuidSize = 36;
  if (!value.starts_with(kProtobufMagic)) return 0;
  value.remove_prefix(kProtobufMagic.size());
  // The path is Unknown.raw, the object's metadata, and ObjectMeta.uid.
  for (const std::uint32_t field : {2U, 1U, 5U}) {
    proto::WireReader reader(value);
    value = {};
    while (value.empty() && reader.next())
      if (reader.number() == field && reader.is_bytes()) value = reader.bytes();
  }
  return value.size() == kUuidSize ? std::hash<base::BytesView>()(value) : 0;
}

}  // namespace etcdpp::inspect::log
