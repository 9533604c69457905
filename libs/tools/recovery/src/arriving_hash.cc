#include <etcdpp/recovery/arriving_hash.h>

#include <algorithm>
#include <string>

#include <etcdpp/recovery/errc.h>

namespace etcdpp::recovery {

void ArrivingHash::add(base::BytesView bytes) {
  constexpr std::size_t kDigest = bolt::Sha256::kSize;
  // All but the newest 32 bytes belong to the database.
  const std::size_t known = tail_.size() + bytes.size() - std::min(kDigest, tail_.size() + bytes.size());
  const std::size_t from_tail = std::min(known, tail_.size());
  sha_.add(base::BytesView(tail_).substr(0, from_tail));
  tail_.erase(0, from_tail);
  sha_.add(bytes.substr(0, known - from_tail));
  tail_.append(bytes.substr(known - from_tail));
  size_ += bytes.size();
}

base::Result<> ArrivingHash::check() {
  constexpr std::uint64_t kSector = 512;
  if (size_ % kSector != bolt::Sha256::kSize)
    return base::Error(Errc::kNotASnapshot, "the member has sent " + std::to_string(size_) +
                                                " bytes, which do not end with a SHA-256. Save the snapshot again");
  const bolt::Sha256::Digest digest = sha_.digest();
  if (tail_ != base::BytesView(digest.data(), digest.size()))
    return base::Error(Errc::kWrongHash,
                       "the SHA-256 that the member has sent does not belong to the bytes that have arrived. Save the "
                       "snapshot again");
  return {};
}

}  // namespace etcdpp::recovery
