#include <etcdpp/usage/ledger.h>

#include <string>
#include <utility>

#include <etcdpp/base/assert.h>
#include <etcdpp/usage/ranges.h>

#include "rows.h"

namespace etcdpp::usage {
namespace {

constexpr base::Duration kSliceLength = std::chrono::seconds(1);
/// A refusal counts as congestion for this long.
constexpr base::Duration kCongestionOfRefusal = std::chrono::seconds(1);
constexpr std::size_t kWatcherSamples = 2048;

double seconds_of(base::Duration duration) {
  return std::chrono::duration<double>(duration).count();
}

template <typename Row>
void append_bounded(std::vector<Row>& rows, Row row) {
  rows.push_back(std::move(row));
  if (rows.size() >= 8 * Ledger::kMaxRows) compact(rows, Ledger::kMaxRows);
}

}  // namespace

void Ledger::close(std::uint64_t connection) {
  const auto found = accounts_.find(connection);
  if (found == accounts_.end()) return;
  shortcut_of(connection) = {};
  retire(found->second);
  accounts_.erase(found);
}

Ledger::Account& Ledger::find_account(std::uint64_t connection, base::Instant now) {
  if (now >= slice_ends_at_) {
    end_slice(now);
    slice_began_at_ = now;
    slice_ends_at_ = now + kSliceLength;
    exact_left_.fill(kExactPerSlice);
  }
  const auto found = accounts_.find(connection);
  if (found == accounts_.end()) {
    retire(closed_account_);
    return closed_account_;
  }
  if (!std::exchange(found->second.active, true)) active_.push_back(connection);
  shortcut_of(connection) = {connection, &found->second};
  return found->second;
}

void Ledger::name(Account& account, std::string_view address, std::string_view user, std::string_view agent) {
  // The arguments may refer to the previous name.
  auto client = std::make_shared<Client>(Client{std::string(address.substr(0, kMaxNameBytes)),
                                                std::string(user.substr(0, kMaxNameBytes)),
                                                std::string(agent.substr(0, kMaxNameBytes))});
  retire(account);
  account.client = std::move(client);
}

void Ledger::empty(Account& account) {
  if (account.counts.weight() == 0) return;
  ETCDPP_ASSERT(account.client != nullptr, "an account was used before it had a name");
  append_bounded(present_.clients, ClientRow{account.client, std::exchange(account.counts, {})});
}

void Ledger::retire(Account& account) {
  if (!account.client) return;
  account.client->address = host_of(account.client->address);
  empty(account);
  account.client.reset();
}

void Ledger::add_prefix(Activity activity, const Account& account, base::BytesView prefix, Traffic traffic) {
  Report& totals = activity == Activity::kWatcher ? watching_ : present_;
  PrefixRow row{std::string(prefix), traffic};
  row.clients.push_back({account.client, traffic});
  append_bounded(totals.*kPrefixLists[static_cast<std::size_t>(activity)], std::move(row));
}

void Ledger::count_wait(Account& account, base::Duration waited, base::Instant now) {
  account.counts.wait_seconds += std::max(seconds_of(waited), 0.0);
  if (waited >= kLongWait) note_congestion(waited, now);
}

void Ledger::count_refusal(Account& account, base::Instant now) {
  ++account.counts.refusals;
  note_congestion(kCongestionOfRefusal, now);
}

void Ledger::note_congestion(base::Duration lasted, base::Instant now) {
  // Waits that overlap count once.
  present_.congested_seconds += seconds_of(std::min(lasted, now - congested_until_));
  congested_until_ = now;
}

void Ledger::count_watchers(const Account& account, std::size_t watchers) {
  if (watchers > 0)
    append_bounded(watching_.clients, ClientRow{account.client, {.watchers = static_cast<double>(watchers)}});
}

void Ledger::count_watched_range(const Account& account, base::BytesView key, base::BytesView range_end,
                                 std::size_t total) {
  if (const std::size_t weight = 1 + total / kWatcherSamples; random_.one_in(weight))
    add_prefix(Activity::kWatcher, account, prefix_of_range(key, range_end), {.count = static_cast<double>(weight)});
}

void Ledger::end_slice(base::Instant now) {
  if (slice_ends_at_ == base::Instant::min()) return;
  for (const std::uint64_t connection : std::exchange(active_, {})) {
    const auto found = accounts_.find(connection);
    if (found == accounts_.end()) continue;
    found->second.active = false;
    shortcut_of(connection) = {};
    empty(found->second);
  }
  retire(closed_account_);
  compact(present_, kMaxRows);
  slices_.push_back({slice_began_at_, std::min(now, slice_ends_at_), std::exchange(present_, {})});
  slice_ends_at_ = base::Instant::min();
  std::erase_if(slices_, [now](const Slice& slice) { return now - slice.end > kMaxWindow; });
  if (slices_.size() > kMaxSlices) merge_two_slices(now);
}

void Ledger::merge_two_slices(base::Instant now) {
  // The pair that is shortest for its age loses the least.
  const auto blur = [&](std::size_t i) {
    return seconds_of(slices_[i + 1].end - slices_[i].begin) / seconds_of(now - slices_[i + 1].end + kSliceLength);
  };
  std::size_t best = 0;
  for (std::size_t i = 1; i + 1 < slices_.size(); ++i)
    if (blur(i) < blur(best)) best = i;
  Slice& older = slices_[best];
  const Slice& newer = slices_[best + 1];
  older.end = newer.end;
  older.totals.congested_seconds += newer.totals.congested_seconds;
  append_rows(newer.totals, 1, older.totals);
  compact(older.totals, kMaxRows);
  slices_.erase(slices_.begin() + static_cast<std::ptrdiff_t>(best) + 1);
}

Report Ledger::report(base::Duration window, base::Instant now) {
  // Whoever asks next for the time since this report gets whole slices.
  end_slice(now);
  window = std::max<base::Duration>(std::min(window, now - started_at_), std::chrono::milliseconds(1));
  const base::Instant since = now - window;
  Report rates{.window_seconds = seconds_of(window)};
  for (const Slice& slice : slices_) {
    if (slice.end <= since) continue;
    const double part = slice.begin >= since ? 1 : seconds_of(slice.end - since) / seconds_of(slice.end - slice.begin);
    append_rows(slice.totals, part / rates.window_seconds, rates);
    rates.congested_seconds += part * slice.totals.congested_seconds;
  }
  rates.congested_seconds = std::min(rates.congested_seconds, rates.window_seconds);
  // Watchers and traffic are limited apart, so that neither displaces the other.
  compact(rates, kMaxRows);
  compact(watching_, kMaxRows);
  append_rows(std::exchange(watching_, {}), 1, rates);
  compact(rates.clients, 2 * kMaxRows);
  return rates;
}

}  // namespace etcdpp::usage
