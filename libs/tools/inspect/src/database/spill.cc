#include "spill.h"

#include <algorithm>
#include <cerrno>

namespace etcdpp::inspect::database {

base::Result<std::unique_ptr<Spill>> Spill::create(base::Env& env, const std::string& stem) {
  ETCDPP_ASSIGN(auto file, base::TemporaryFile::create(env, stem, ".part.rows"));
  return std::unique_ptr<Spill>(new Spill(std::move(file)));
}

base::Result<> Spill::flush() {
  ETCDPP_TRY(file_.file().write_at(written_, gathered_));
  written_ += gathered_.size();
  gathered_.clear();
  return {};
}

base::Result<> Spill::add(Bucket bucket, base::BytesView key, base::BytesView value) {
  constexpr std::size_t kGathered = 1u << 20;
  entries_.push_back({bucket, base::Bytes(key), written_ + gathered_.size(), value.size()});
  gathered_.append(value);
  return gathered_.size() >= kGathered ? flush() : base::Result<>();
}

base::Result<base::Bytes> Spill::value(const Entry& entry) {
  base::Bytes out(entry.size, '\0');
  ETCDPP_ASSIGN(const std::size_t got, file_.file().read_at(entry.offset, out.data(), out.size()));
  if (got != out.size()) return base::errno_error(EIO, file_.path() + ": the temporary file has become shorter; another program must have changed it");
  return out;
}

base::Result<> Spill::sort() {
  ETCDPP_TRY(flush());
  std::stable_sort(entries_.begin(), entries_.end(), [](const Entry& a, const Entry& b) { return std::tie(a.bucket, a.key) < std::tie(b.bucket, b.key); });
  std::vector<Entry> kept;
  for (Entry& entry : entries_) {
    if (kept.empty() || kept.back().bucket != entry.bucket || kept.back().key != entry.key) {
      kept.push_back(std::move(entry));
      continue;
    }
    ETCDPP_ASSIGN(const base::Bytes before, value(kept.back()));
    ETCDPP_ASSIGN(const base::Bytes now, value(entry));
    if (before == now) continue;
    ++ambiguous_;
    // Big-endian numbers are ordered like their bytes, and the index and the term only grow.
    if (entry.bucket == Bucket::kMeta && before.size() == now.size() && before > now) continue;
    kept.back() = std::move(entry);
  }
  entries_ = std::move(kept);
  return {};
}

}  // namespace etcdpp::inspect::database
