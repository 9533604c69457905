etcdpp_add_library(archive
  SOURCES src/catalog.cc src/maintenance.cc src/timeline.cc src/log_tail.cc src/names.cc src/coverage.cc src/chunk.cc
    src/reader.cc src/shipper.cc src/upload.cc
    src/listing.cc src/number_file.cc src/time_journal.cc src/retention.cc src/cleanup.cc
    src/fetcher.cc src/point_in_time.cc src/suspects.cc
  DEPS etcdpp::base etcdpp::wal etcdpp::exchange etcdpp::packing etcdpp::objects
  PRIVATE_DEPS etcdpp::bolt etcdpp::proto fmt::fmt)

etcdpp_add_test(archive_test SOURCES src/catalog_test.cc src/shipper_test.cc src/retention_test.cc src/point_in_time_test.cc
  DEPS etcdpp::archive etcdpp::proto etcdpp_test_support)
