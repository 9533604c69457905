#include <etcdpp/archive/time_journal.h>

#include <algorithm>

#include "number_file.h"

namespace etcdpp::archive {

std::vector<Applied> TimeJournal::load() const {
  constexpr std::int64_t kMaxAgeMilliseconds = 365LL * 24 * 3600 * 1000;
  const std::int64_t now = writer_.clock.wall_milliseconds();
  std::vector<Applied> moments;
  for (const auto& [time, index, revision, term] : read_number_file(writer_.env, path_)) {
    // A crash during save() can leave older records behind the new ones.
    if (index <= (moments.empty() ? 0 : moments.back().index)) break;
    const wal::Moment moment{static_cast<std::int64_t>(time), index, static_cast<std::int64_t>(revision)};
    const std::chrono::milliseconds age(now - std::clamp(moment.wall_milliseconds, now - kMaxAgeMilliseconds, now));
    moments.push_back({moment, term, writer_.clock.now() - age});
  }
  if (moments.empty()) return {};
  const LogTail tail(writer_.env, writer_.log_directory, moments.back().index - 1);
  if (!tail.find({&moments.back(), 1}, 0)) return {};
  return moments;
}

base::Result<> TimeJournal::save(std::span<const Applied> moments) {
  std::size_t kept = count_.value_or(0);
  if (kept > moments.size() || (kept != 0 && moments[kept - 1].index != last_index_)) kept = 0;
  if (count_ == kept && kept == moments.size()) return {};
  base::Bytes bytes;
  for (const Applied& moment : moments.subspan(kept)) {
    bytes += encode_number_record({static_cast<std::uint64_t>(moment.wall_milliseconds), moment.index,
                                   static_cast<std::uint64_t>(moment.revision), moment.term});
    last_index_ = moment.index;
  }
  count_.reset();
  ETCDPP_ASSIGN(const auto file, writer_.env.open(path_, base::OpenMode::kCreate));
  ETCDPP_TRY(file->write_at(kept * kNumberRecordBytes, bytes));
  if (kept == 0) ETCDPP_TRY(file->truncate(bytes.size()));
  count_ = moments.size();
  return {};
}

}  // namespace etcdpp::archive
