#include "snapshotter.h"

#include <filesystem>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/base/temporary.h>
#include <etcdpp/wal/layout.h>

namespace etcdpp::server {
namespace {

/// A Snapshotter whose database and log do each step only when the test says so.
struct SnapshotBench {
  SnapshotBench() {
    config.data_dir = directory->path();
    config.snapshot_count = 100;
    std::filesystem::create_directories(config.snap_dir());
    membership.load_cluster_version(own_version().text());
  }
  void apply(std::uint64_t index) {
    member.committed = index;
    snapshotter.snapshot_if_due(index, 2, membership);
  }
  bool has_file(std::uint64_t index) const {
    return std::filesystem::exists(config.snap_dir() + "/" + wal::snapshot_file_name({.term = 2, .index = index}));
  }

  base::Result<base::TemporaryDirectory> directory = base::TemporaryDirectory::create(
      base::posix_env(), (std::filesystem::temp_directory_path() / "etcdpp-snapshotter").string(), "");
  config::Config config;
  base::ManualClock clock;
  MemberMetrics metrics;
  Failure failure{base::null_logger(), {}};
  MemberState member;
  Membership membership;
  std::vector<backend::Backend::CommitDone> commits;
  std::vector<std::uint64_t> markers;
  std::function<void()> release;
  std::uint64_t compacted = 0;
  Snapshotter snapshotter{{.config = config,
                           .env = base::posix_env(),
                           .clock = clock,
                           .logger = base::null_logger(),
                           .metrics = metrics,
                           .failure = failure,
                           .member = member,
                           .compact_log = [this](std::uint64_t applied) { compacted = applied; },
                           .commit = [this](backend::Backend::CommitDone done) { commits.push_back(std::move(done)); },
                           .release =
                               [this](const wal::SnapshotMarker& marker, std::function<void()> released) {
                                 CHECK(has_file(marker.index));
                                 markers.push_back(marker.index);
                                 release = std::move(released);
                               },
                           .post = [](const std::function<void()>& what) { what(); }},
                          0,
                          10};
};

TEST_CASE_FIXTURE(SnapshotBench, "snapshotter: database, file, marker, and only one snapshot at a time") {
  apply(100);
  CHECK(compacted == 100);
  CHECK(commits.empty());
  apply(101);
  apply(300);
  REQUIRE(commits.size() == 1);
  CHECK_FALSE(has_file(101));
  CHECK(markers.empty());
  commits[0](backend::Commit{.consistent_index = 101});
  REQUIRE(markers == std::vector<std::uint64_t>{101});
  release();
  apply(301);
  CHECK(commits.size() == 2);
}

TEST_CASE_FIXTURE(SnapshotBench, "snapshotter: a commit that fails releases nothing") {
  apply(101);
  commits.at(0)(base::Error(std::make_error_code(std::errc::io_error)));
  CHECK_FALSE(has_file(101));
  CHECK(markers.empty());
}

TEST_CASE_FIXTURE(SnapshotBench, "snapshotter: the count begins anew at a snapshot from another member") {
  apply(101);
  commits.at(0)(backend::Commit{.consistent_index = 101});
  snapshotter.installed(500);
  release();
  apply(600);
  CHECK(commits.size() == 1);
  apply(601);
  CHECK(commits.size() == 2);
}

}  // namespace
}  // namespace etcdpp::server
