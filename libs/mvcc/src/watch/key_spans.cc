#include <etcdpp/mvcc/key_spans.h>

#include <algorithm>
#include <utility>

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

void KeySpans::sort(std::size_t max_bytes) {
  const auto first_key = [this](const Span& span) { return view(span.first); };
  if (!std::ranges::is_sorted(spans_, {}, first_key)) std::ranges::sort(spans_, {}, first_key);
  // A span within another one is extended to the end of that one, so that the last keys ascend too.
  for (std::size_t i = 1; i < spans_.size(); ++i)
    if (view(spans_[i].last) < view(spans_[i - 1].last)) spans_[i].last = spans_[i - 1].last;
  // A joined span stores two keys.
  if (memory_bytes() > max_bytes && spans_.size() > 1) join_closest(spans_.size() * max_bytes / memory_bytes() / 2);
}

void KeySpans::join_closest(std::size_t kept_gaps) {
  // A gap is the length of the prefix that both of its sides share, and the position of the span before it.
  using Gap = std::pair<std::ptrdiff_t, std::size_t>;
  std::vector<Gap> gaps;
  gaps.reserve(spans_.size());
  for (std::size_t i = 0; i + 1 < spans_.size(); ++i) {
    const base::BytesView before = view(spans_[i].last), after = view(spans_[i + 1].first);
    gaps.emplace_back(std::ranges::mismatch(before, after).in1 - before.begin(), i);
  }
  std::nth_element(gaps.begin(), gaps.begin() + static_cast<std::ptrdiff_t>(kept_gaps), gaps.end());
  gaps.resize(kept_gaps);
  std::ranges::sort(gaps, {}, &Gap::second);
  gaps.emplace_back(0, spans_.size() - 1);
  KeySpans joined;
  std::size_t first = 0;
  for (const Gap& gap : gaps) {
    joined.add(view(spans_[first].first));
    joined.extend(view(spans_[gap.second].last));
    first = gap.second + 1;
  }
  *this = std::move(joined);
}

bool KeySpans::overlaps(const KeyRange& range) const {
  const auto found =
      std::ranges::partition_point(spans_, [&](const Span& span) { return view(span.last) < range.begin(); });
  return found != spans_.end() && range.contains(std::max(view(found->first), range.begin()));
}

}  // namespace etcdpp::mvcc
