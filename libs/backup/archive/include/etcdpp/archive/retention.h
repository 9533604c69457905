#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <etcdpp/archive/listing.h>
#include <etcdpp/archive/upload.h>
#include <etcdpp/base/data_paths.h>

namespace etcdpp::archive {

/// Says which objects of a timeline have expired.
struct Expiry {
  /// For each encryption key, the objects that end before this index have expired. The chunk that ends exactly at a
  /// base snapshot stays, because a starting member compares it with its own WAL.
  std::map<KeyId, std::uint64_t> keep_from;

  bool includes(const Item& item) const;
  friend bool operator==(const Expiry&, const Expiry&) = default;
};

/// Expires everything that is not needed to restore the base snapshot at index `cutoff`, or any later state. What could
/// be restored with a single key still needs only that key. It fails if no base snapshot at `cutoff` would survive.
base::Result<Expiry> plan_expiry(const Listing& listing, std::uint64_t cutoff);

/// Decides which base snapshots are older than the retention period, without trusting any single wall clock.
///
/// A snapshot is old enough if this member has been running for the whole period since it first listed the snapshot.
/// That time comes from the monotonic clock, and `member/ARCHIVE-AGES` carries it across restarts. A snapshot is also
/// old enough if both the member's and the store's clock say so, which lets a new member apply the retention at once.
///
/// Threads: one at a time.
class Retention {
 public:
  /// A period of zero keeps everything.
  Retention(const Writer& writer, base::Duration period)
      : writer_(writer),
        period_(period),
        path_(base::DataPaths::of_member_dir(writer.member_directory).archive_ages()) {}

  /// Starts timing the snapshots that are new in this listing, and forgets those that are gone.
  void observe(const Listing& listing);
  /// Writes the observed ages to disk. If that fails, objects only expire later.
  base::Result<> save() const;

  /// For how long this member has known the snapshot with this index, or zero.
  base::Duration observed_age(std::uint64_t index) const;
  /// The index of the newest snapshot that is older than the period, or 0.
  std::uint64_t cutoff(const Listing& listing) const;
  /// The time until the observed age of another snapshot reaches the period, or Duration::max().
  base::Duration until_next_expiry() const;

 private:
  void load(const Timeline& timeline);

  const Writer& writer_;
  const base::Duration period_;
  const std::string path_;
  std::optional<Timeline> timeline_;
  /// When the snapshot with each index was first listed.
  std::map<std::uint64_t, base::Instant> first_seen_;
};

}  // namespace etcdpp::archive
