#include "whole_revisions.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace etcdpp::proxy {

void WholeRevisions::regroup(etcdserverpb::WatchResponse& response) {
  if (held_.empty() && !response.fragment()) return;
  std::move(response.mutable_events()->begin(), response.mutable_events()->end(), std::back_inserter(held_));
  response.clear_events();
  const auto revision_of = [](const mvccpb::Event& event) { return event.kv().mod_revision(); };
  const auto end = response.fragment() && !held_.empty()
                       ? std::ranges::lower_bound(held_, revision_of(held_.back()), {}, revision_of)
                       : held_.end();
  for (auto event = held_.begin(); event != end; ++event) *response.add_events() = std::move(*event);
  held_.erase(held_.begin(), end);
  if (held_.empty()) held_.shrink_to_fit();
}

}  // namespace etcdpp::proxy
