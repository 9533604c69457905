#include <etcdpp/mvcc/key_spans.h>

#include <algorithm>

#include <etcdpp/base/assert.h>

namespace etcdpp::mvcc {

KeySpans::Key KeySpans::store(base::BytesView key) {
  keys_.append(key);
  return {keys_.size() - key.size(), key.size()};
}

void KeySpans::add(base::BytesView key) {
  const Key stored = store(key);
  spans_.push_back({stored, stored});
}

void KeySpans::extend(base::BytesView key) {
  ETCDPP_ASSERT(!spans_.empty(), "the first change of a revision cannot continue a range");
  Span& span = spans_.back();
  keys_.resize(span.first.offset + span.first.size);
  span.last = store(key);
}

void KeySpans::clear() {
  keys_.clear();
  spans_.clear();
}

void KeySpans::sort() {
  std::ranges::sort(spans_, {}, [this](const Span& span) { return view(span.first); });
  // A span within another one is extended to the end of that one, so that the last keys ascend too.
  for (std::size_t i = 1; i < spans_.size(); ++i)
    if (view(spans_[i].last) < view(spans_[i - 1].last)) spans_[i].last = spans_[i - 1].last;
}

bool KeySpans::overlaps(const KeyRange& range) const {
  const auto found = std::ranges::partition_point(spans_, [&](const Span& span) { return view(span.last) < range.begin(); });
  return found != spans_.end() && range.contains(std::max(view(found->first), range.begin()));
}

}  // namespace etcdpp::mvcc
