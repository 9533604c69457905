#include "trend.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include <etcdpp/base/assert.h>

namespace etcdpp::server {

void Trend::add(base::Instant now, double value) {
  if (spans_.size() == kMaxSpans) merge_old_spans(now);
  spans_.push_back({now, value, value});
}

void Trend::merge_old_spans(base::Instant now) {
  // Spans begin at least this fraction of their age apart, which leaves fewer than 500.
  constexpr int kAgePerLength = 32;
  std::vector<Span> merged;
  for (const Span& span : spans_) {
    if (now - span.begin > 2 * kMaxWindow) continue;
    const auto length = std::max<base::Duration>((now - span.begin) / kAgePerLength, std::chrono::milliseconds(500));
    if (merged.empty() || span.begin - merged.back().begin >= length) {
      merged.push_back(span);
      continue;
    }
    merged.back().min = std::min(merged.back().min, span.min);
    merged.back().max = std::max(merged.back().max, span.max);
  }
  spans_ = std::move(merged);
  ETCDPP_ASSERT(spans_.size() < kMaxSpans, "merging makes room");
}

std::optional<Trend::Growth> Trend::steady_growth(base::Instant now, base::Duration window) const {
  if (spans_.empty() || now - spans_.front().begin < window) return std::nullopt;
  const base::Duration part_length = window / kParts;
  std::array<std::optional<Span>, kParts> parts{};  // the newest first
  for (const Span& span : spans_) {
    const auto index = (now - span.begin) / part_length;
    if (index < 0 || index >= kParts) continue;
    std::optional<Span>& part = parts[static_cast<std::size_t>(index)];
    if (!part) part = span;
    part->min = std::min(part->min, span.min);
    part->max = std::max(part->max, span.max);
  }
  double rise = std::numeric_limits<double>::infinity();
  for (std::size_t i = 0; i + 1 < parts.size(); ++i) {
    if (!parts[i] || !parts[i + 1]) return std::nullopt;
    rise = std::min({rise, parts[i]->min - parts[i + 1]->min, parts[i]->max - parts[i + 1]->max});
  }
  if (rise <= 0 || parts.front()->min <= parts.back()->max) return std::nullopt;
  return Growth{rise / std::chrono::duration<double>(part_length).count(), parts.front()->max};
}

double leak_per_second(const Trend& count, base::Instant now) {
  constexpr double kMinLeak = 1000;
  for (base::Duration window = Trend::kMinWindow; window <= Trend::kMaxWindow; window += window / 2) {
    const auto growth = count.steady_growth(now, window);
    const double seconds = std::chrono::duration<double>(window).count();
    if (growth && growth->per_second * seconds >= std::max(kMinLeak, growth->peak / 4)) return growth->per_second;
  }
  return 0;
}

}  // namespace etcdpp::server
