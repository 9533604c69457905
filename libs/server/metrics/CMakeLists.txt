etcdpp_add_library(metrics
  SOURCES
    src/families.cc src/process_stats.cc
  DEPS etcdpp::base)
