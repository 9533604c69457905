#include "key_focus.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <etcdpp/auth/state.h>

#include "log/entries/request_parts.h"

namespace etcdpp::inspect::log {

void KeyFocus::note(const EntryView& entry) {
  const bool needs_lease_keys = entry.kind == "lease_revoke" || (!entry.user.empty() && entry.user != auth::kRootUser);
  for_each_operation(entry, [&](const Operation& operation) {
    using What = Operation::What;
    if (needs_lease_keys && operation.lease != 0) leases_.insert(operation.lease);
    if (operation.what == What::kLease || operation.what == What::kRange) return;
    if (operation.what == What::kPut && !operation.conditional) return note_put(operation.key, operation.lease);
    add(operation.key, operation.range_end);
  });
  each_put(entry, [this](const Put& put) {
    if (put.ignore_value || put.ignore_lease) add(put.key, {});
  });
}

void KeyFocus::note_put(base::BytesView key, std::uint64_t lease) {
  if (leases_.contains(lease)) add(key, {});
}

void KeyFocus::add(base::BytesView key, base::BytesView end) {
  if (end.empty()) {
    if (!has(key)) keys_.emplace(key);
    return;
  }
  base::Bytes from(key), to(end == base::BytesView("\0", 1) ? base::BytesView() : end);
  if (!to.empty() && to <= from) return;
  auto at = ranges_.upper_bound(from);
  if (at != ranges_.begin() && (std::prev(at)->second.empty() || std::prev(at)->second >= from)) from = (--at)->first;
  for (; at != ranges_.end() && (to.empty() || at->first <= to); at = ranges_.erase(at))
    if (!to.empty()) to = at->second.empty() ? at->second : std::max(to, at->second);
  ranges_.emplace(std::move(from), std::move(to));
}

bool KeyFocus::has(base::BytesView key) const {
  if (wanted_.matches(key) || keys_.contains(key)) return true;
  const auto next = ranges_.upper_bound(key);
  return next != ranges_.begin() && (std::prev(next)->second.empty() || key < std::prev(next)->second);
}

}  // namespace etcdpp::inspect::log
