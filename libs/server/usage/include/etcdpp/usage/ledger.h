#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <memory_resource>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/random.h>
#include <etcdpp/usage/report.h>

namespace etcdpp::usage {

/// The lists of prefixes, in the order of kPrefixLists.
enum class Activity : std::uint8_t { kRead, kWrite, kEvent, kWatcher };

/// Counts what the connections of one I/O thread do, and remembers it for an hour.
///
/// Each open connection has an Account. After a second, the accounts are emptied into a slice of the history. Older
/// slices are merged, so the recent past is known best. There is no timer: an idle ledger does nothing.
///
/// Accounts are exact. So are prefixes, for the first kExactPerSlice operations of each kind in a slice. Further ones
/// are sampled, with a probability that grows with their size.
///
/// Limits: kMaxSlices slices, each with kMaxRows clients and as many prefixes of each kind. Lighter rows are added up
/// under less exact names. Threads: one owner. Pure: the caller passes the time, which must not go back.
class Ledger {
 public:
  static constexpr std::chrono::milliseconds kMaxWindow = std::chrono::hours(1);
  static constexpr std::size_t kMaxSlices = 24;
  static constexpr std::size_t kMaxRows = 64;
  static constexpr std::size_t kMaxNameBytes = 100;
  static constexpr std::uint32_t kExactPerSlice = 256;
  /// Shorter waits are counted, but are no sign of congestion.
  static constexpr base::Duration kLongWait = std::chrono::milliseconds(100);

  struct Account {
    std::shared_ptr<Client> client{};  ///< Null until name() is called, which must happen before anything is counted.
    Counts counts{};                   ///< Totals since the slice began. The caller adds to them.
    bool active = false;               ///< The ledger will empty it at the end of the slice.
  };

  Ledger(base::Instant now, std::uint64_t seed) : started_at_(now), random_(seed) {}
  Ledger(const Ledger&) = delete;
  Ledger& operator=(const Ledger&) = delete;

  void open(std::uint64_t connection) { accounts_.try_emplace(connection); }
  /// All that the connection has done or still holds counts under its host from now on.
  void close(std::uint64_t connection);

  /// The account of a connection, or a new one if that is not open. Use it before the next account(), close() or
  /// report(). All the functions below count into the slice that this one has chosen.
  Account& account(std::uint64_t connection, base::Instant now) {
    const Shortcut& shortcut = shortcut_of(connection);
    if (shortcut.account && shortcut.connection == connection && now < slice_ends_at_) return *shortcut.account;
    return find_account(connection, now);
  }
  /// Says who uses an account from now on. Texts are cut after kMaxNameBytes.
  void name(Account& account, std::string_view address, std::string_view user, std::string_view agent);

  /// Counts `count` operations of `bytes` each under the result of `prefix()`, which runs only for a sample. That
  /// result may be an empty std::optional.
  template <typename Prefix>
  void count_prefix(Activity activity, const Account& account, std::size_t count, std::uint64_t bytes,
                    const Prefix& prefix) {
    std::uint64_t chance = kCertain;
    if (std::uint32_t& exact = exact_left_[static_cast<std::size_t>(activity)]; exact > 0) {
      --exact;
    } else {
      chance = std::min(bytes + kMinChance, kCertain);
      if (random_.next() % kCertain >= chance) return;
    }
    const double estimate = static_cast<double>(count * kCertain) / static_cast<double>(chance);
    if (const std::optional<base::BytesView> found = prefix())
      add_prefix(activity, account, *found, {estimate, estimate * static_cast<double>(bytes)});
  }

  void count_wait(Account& account, base::Duration waited, base::Instant now);
  void count_refusal(Account& account, base::Instant now);

  // Watchers are no history: count all that exist just before each report().

  void count_watchers(const Account& account, std::size_t watchers);
  /// Counts the prefix of one of the `total` watchers of this thread. If there are many, this takes a sample.
  void count_watched_range(const Account& account, base::BytesView key, base::BytesView range_end, std::size_t total);

  /// The rates of the last `window`, and the watchers. It has no leases. The result refers to names that close()
  /// changes, so encode it for other threads.
  Report report(base::Duration window, base::Instant now);

 private:
  /// An operation is sampled with the probability (its bytes + kMinChance) / kCertain.
  static constexpr std::uint64_t kCertain = 1u << 17;
  static constexpr std::uint64_t kMinChance = 1u << 10;

  struct Slice {
    base::Instant begin, end;
    Report totals;
  };

  /// Leads to an active account with fewer cache misses than the hash table.
  struct Shortcut {
    std::uint64_t connection = 0;
    Account* account = nullptr;
  };
  /// A prime, because the threads take turns to get the ids.
  static constexpr std::size_t kShortcuts = 1021;

  Shortcut& shortcut_of(std::uint64_t connection) { return shortcuts_[connection % kShortcuts]; }
  Account& find_account(std::uint64_t connection, base::Instant now);
  void add_prefix(Activity activity, const Account& account, base::BytesView prefix, Traffic traffic);
  /// Moves the counts of an account into the present slice.
  void empty(Account& account);
  /// The same, and its name loses the port.
  void retire(Account& account);
  void end_slice(base::Instant now);
  void merge_two_slices(base::Instant now);
  void note_congestion(base::Duration lasted, base::Instant now);

  const base::Instant started_at_;
  base::Random random_;
  std::pmr::unsynchronized_pool_resource account_memory_;  // keeps the accounts on few pages
  std::pmr::unordered_map<std::uint64_t, Account> accounts_{&account_memory_};
  Account closed_account_;  // for a call that has outlived its connection
  std::vector<std::uint64_t> active_;
  std::array<std::uint32_t, kPrefixLists.size()> exact_left_{};
  base::Instant slice_began_at_{};
  base::Instant slice_ends_at_ = base::Instant::min();
  base::Instant congested_until_ = started_at_;
  Report present_;
  Report watching_;
  std::vector<Slice> slices_;  // the oldest first
  std::array<Shortcut, kShortcuts> shortcuts_{};
};

}  // namespace etcdpp::usage
