etcdpp_add_library(history
  SOURCES src/archived_wal.cc
  DEPS etcdpp::base etcdpp::inspect etcdpp::objects
  PRIVATE_DEPS etcdpp::archive etcdpp::config fmt::fmt)
