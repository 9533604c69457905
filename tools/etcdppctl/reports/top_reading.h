#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster_report.h"
#include "probes/member_load.h"
#include "probes/write_count.h"
#include "top_usage.h"

namespace etcdpp::ctl {

/// What `top` has found out at one moment.
struct TopSample {
  std::chrono::steady_clock::time_point when{};
  ClusterReport cluster{};
  std::map<std::uint64_t, MemberLoad> loads{};  ///< by the id of the member
  WriteCount::Counted writes{};                 ///< since the sample before
  std::vector<std::string> notes{};             ///< what could not be read, in whole sentences
  std::optional<TopUsage> clients{};            ///< empty if no member has told its clients
  bool watched = true;                          ///< otherwise `clients` has the written prefixes, not `writes`
};

/// A line of `top` about a member.
struct TopMember {
  std::string name;
  std::uint64_t id = 0;
  std::string role;
  std::string error{};
  bool answers = false;
  std::uint64_t behind = 0;  ///< the entries of the log that it has not applied yet
  std::int64_t db_size = 0, db_in_use = 0;
  /// Per second, but for `sync_seconds`: that is the mean time of a sync of the log. Empty without two pages /metrics of one process.
  std::optional<MemberLoad> load{};
};

/// A line of `top` about one kind of request at one member.
struct TopRequest {
  std::string kind;
  std::string member;
  double rate = 0;  ///< per second
  double mean_seconds = 0;
};

struct TopPrefix {
  std::string prefix;
  double writes = 0, bytes = 0;  ///< per second
};

/// What has happened between two samples.
struct TopReading {
  std::uint64_t cluster_id = 0;
  std::int64_t revision = 0;
  double seconds = 0;
  double revisions = 0;  ///< per second
  std::vector<TopMember> members{};
  std::vector<TopRequest> slowest{};  ///< the slowest comes first
  std::vector<TopPrefix> prefixes{};
  std::vector<std::string> notes{};
  std::optional<TopUsage> clients{};
  bool watched = true;  ///< otherwise `prefixes` repeats the writes of `clients`
};

/// This is pure: the same samples give the same reading.
TopReading compare_samples(const TopSample& before, const TopSample& now);

/// The reading as lines for people, without characters that control a terminal. The tables of requests, clients and prefixes
/// have at most `max_rows`.
std::string top_text(const TopReading& reading, std::size_t max_rows = std::numeric_limits<std::size_t>::max());

/// A rate and a size for people.
std::string rate_text(double number);
std::string bytes_text(double bytes);

/// A number in JSON, with at most three decimals.
std::string decimal(double number);

}  // namespace etcdpp::ctl
