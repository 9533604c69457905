#include <etcdpp/member/disk/disk_monitor.h>

#include <doctest/doctest.h>

#include <vector>

namespace etcdpp::server {
namespace {

using enum DiskSpace;

/// Member 1 of the voters 1 to 3.
struct MonitoredDisks {
  MonitoredDisks() { member.member_id = 1; }
  DiskStatus update(base::Duration later = {}) {
    now += later;
    monitor.update(now);
    return member.disk;
  }
  DiskStatus with(DiskSpace own, DiskSpace second, DiskSpace third) {
    files.wal = own;
    update(DiskMonitor::kReportLifetime);
    monitor.on_peer_report(2, second, now);
    monitor.on_peer_report(3, third, now);
    return update(DiskMonitor::kRecoveryDelay);
  }

  config::Config config;
  MemberState member;
  LocalDiskState files;
  DiskMonitor::Voters voters{3, {1, 2, 3}};
  std::vector<DiskSpace> reported;
  int handed_over = 0;
  base::Instant now{std::chrono::hours(1)};
  DiskMonitor monitor{{.config = config,
                       .logger = base::null_logger(),
                       .member = member,
                       .files = [this] { return files; },
                       .voters = [this] { return voters; },
                       .report_to_peers = [this](DiskSpace space) { reported.push_back(space); },
                       .hand_over = [this] { ++handed_over; },
                       .on_change = [](DiskStatus) {}}};
};

TEST_CASE("disk monitor: puts are refused exactly if no two of three members have space for them") {
  MonitoredDisks disks;
  for (const DiskSpace own : {kEnough, kDiskFull, kReserve, kNone}) {
    for (const DiskSpace second : {kEnough, kDiskFull, kReserve, kNone}) {
      for (const DiskSpace third : {kEnough, kDiskFull, kReserve, kNone}) {
        const std::vector all{own, second, third};
        const DiskStatus status = disks.with(own, second, third);
        CHECK(status.own == own);
        CHECK(status.refuses_puts == (std::ranges::count_if(all, [](DiskSpace r) { return r < kReserve; }) < 2));
        CHECK(status.refuses_writes == (std::ranges::count(all, kNone) >= 2));
        CHECK(status.quorum_has_more == (second < own && third < own));
        CHECK(disks.monitor.explanation().empty() == (own == kEnough && !status.refuses_puts));
      }
    }
  }
}

TEST_CASE("disk monitor: a full address space is not blamed on the disk") {
  MonitoredDisks disks;
  disks.files.database = {.grows = false, .above_reserve = -1, .map_is_full = true};
  CHECK(disks.update().own == kReserve);
  CHECK(disks.monitor.explanation().contains("ulimit -v"));
  CHECK_FALSE(disks.monitor.explanation().contains("disk"));
}

TEST_CASE("disk monitor: a member that is down does not count as one with space, and is no lack of space") {
  MonitoredDisks disks;
  disks.voters.reached = {1, 2};
  CHECK(disks.with(kEnough, kReserve, kEnough).refuses_puts);
  CHECK_FALSE(disks.with(kEnough, kEnough, kEnough).refuses_puts);
  disks.voters.reached = {1};
  CHECK_FALSE(disks.with(kReserve, kEnough, kEnough).refuses_puts);
}

TEST_CASE("disk monitor: learners do not count") {
  MonitoredDisks disks;
  disks.monitor.on_peer_report(4, kNone, disks.now);
  CHECK(disks.update() == DiskStatus{});
  disks.voters = {1, {2}};
  CHECK(disks.with(kNone, kEnough, kEnough) == DiskStatus{.own = kNone, .quorum_has_more = true});
}

TEST_CASE("disk monitor: the reports of peers expire") {
  MonitoredDisks disks;
  CHECK(disks.with(kEnough, kNone, kNone).refuses_puts);
  CHECK(disks.update(DiskMonitor::kReportLifetime) == DiskStatus{});
}

TEST_CASE("disk monitor: a member is silent while it has space, and repeats its lack") {
  MonitoredDisks disks;
  disks.update(std::chrono::minutes(1));
  CHECK(disks.reported.empty());
  disks.files.database = {.grows = false, .above_reserve = -1};
  disks.update();
  disks.update(std::chrono::milliseconds(100));
  disks.update(std::chrono::seconds(1));
  CHECK(disks.reported == std::vector{kReserve, kReserve});

  disks.files.database.above_reserve = 1000;
  CHECK(disks.update(DiskMonitor::kRecoveryDelay).own == kReserve);
  disks.files.database.grows = true;
  CHECK(disks.update(DiskMonitor::kRecoveryDelay / 2).own == kReserve);
  CHECK(disks.update(DiskMonitor::kRecoveryDelay / 2).own == kEnough);
  disks.update(std::chrono::minutes(1));
  CHECK(disks.reported == std::vector{kReserve, kReserve, kEnough});
}

TEST_CASE("disk monitor: a leader hands over only if a quorum has more space") {
  MonitoredDisks disks;
  disks.member.leader = 1;
  disks.monitor.on_peer_report(2, kReserve, disks.now);
  disks.files.wal = kReserve;
  disks.update();
  CHECK(disks.handed_over == 0);
  disks.monitor.on_peer_report(2, kEnough, disks.now);
  disks.update();
  disks.update(disks.config.election_timeout);
  CHECK(disks.handed_over == 1);
}

TEST_CASE("disk monitor: a leader with deleted files hands over, and reports no full disk") {
  MonitoredDisks disks;
  disks.member.leader = 1;
  disks.files.files_deleted = true;
  const DiskStatus status = disks.update();
  CHECK(status.stalled());
  CHECK(status.refusal() == Errc::kFilesDeleted);
  CHECK(disks.handed_over == 1);
  CHECK(disks.reported.empty());
}

}  // namespace
}  // namespace etcdpp::server
