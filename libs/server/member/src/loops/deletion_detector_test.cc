#include <etcdpp/member/loops/deletion_detector.h>

#include <doctest/doctest.h>

namespace etcdpp::server {
namespace {

struct DeletableFiles {
  bool wal_deleted = false;
  bool database_deleted = false;
  int reports = 0;
  DeletionDetector detector{{.logger = base::null_logger(),
                             .wal_is_deleted = [this] { return wal_deleted; },
                             .database_is_deleted = [this] { return database_deleted; },
                             .on_deleted = [this] { ++reports; }}};
};

TEST_CASE("deletion detector: the deletion of either file is reported once, and is never forgotten") {
  for (const auto deleted : {&DeletableFiles::wal_deleted, &DeletableFiles::database_deleted}) {
    DeletableFiles files;
    files.detector.start();
    CHECK_FALSE(files.detector.check());
    files.*deleted = true;
    CHECK(files.detector.check());
    files.*deleted = false;
    CHECK(files.detector.check());
    CHECK(files.reports == 1);
  }
}

TEST_CASE("deletion detector: a file system without link counts does not stop a member") {
  DeletableFiles files;
  files.wal_deleted = true;
  files.detector.start();
  CHECK_FALSE(files.detector.check());
}

}  // namespace
}  // namespace etcdpp::server
