etcdpp_add_library(scrub
  SOURCES src/bookmark.cc src/device_file.cc src/scrubber.cc src/verify_database.cc
  DEPS etcdpp::base etcdpp::wal etcdpp::backend)

etcdpp_add_test(scrub_test
  SOURCES src/scrubber_test.cc
  DEPS etcdpp::scrub)
