#include "high_water_mark.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include <etcdpp/wal/archive.h>

namespace etcdpp::ctl {
namespace {

constexpr std::uint64_t kRevisionMargin = 1'000'000'000;

}  // namespace

void HighWaterMark::add(PastSources& sources) {
  const auto add_moment = [this](const wal::Moment& moment) { revision_ = std::max(revision_, moment.revision); };
  for (const archive::Catalog& catalog : sources.reader.timelines()) {
    raft::Term term = 0;
    for (const archive::Item& item : catalog.items) {
      add_moment(item.end);
      term = std::max(term, item.term);
    }
    term_ = std::max(term_, term);
    if (term <= 1) ++timelines_without_term_;
  }
  // Releases that wrote format 1 never raised a term, so the margin covers theirs.
  base::Env& env = base::posix_env();
  for (const std::string& place : sources.older)
    for (const std::string& name : env.list(place).value_or(std::vector<std::string>()))
      if (wal::parse_chapter_name(name))
        static_cast<void>(wal::visit_moments(env, fmt::format("{}/{}/{}", place, name, wal::kMomentsFile), add_moment));
}

void HighWaterMark::add(const recovery::History& history) {
  for (const recovery::MemberFiles& files : history.members) {
    if (const auto end = files.log ? files.log->end() : std::nullopt) term_ = std::max(term_, end->term);
    for (const recovery::DatabaseFacts& database : files.databases) {
      if (!database.state.damage.empty()) continue;
      term_ = std::max(term_, database.place().term);
      revision_ = std::max<std::int64_t>(revision_, database.state.revision);
    }
  }
}

std::uint64_t HighWaterMark::bump_from(std::int64_t restored) const {
  return static_cast<std::uint64_t>(std::max(revision_, restored) - restored) + kRevisionMargin;
}

std::string HighWaterMark::bump_flags(std::int64_t restored) const {
  return fmt::format("--bump-revision {} --mark-compacted", bump_from(restored));
}

raft::Term HighWaterMark::next_term() const {
  const raft::Term margins = term_ / kTermMargin + 2 * (1 + timelines_without_term_);
  return std::min(margins, raft::Term{kMaxRestoredTerm} / kTermMargin) * kTermMargin;
}

}  // namespace etcdpp::ctl
