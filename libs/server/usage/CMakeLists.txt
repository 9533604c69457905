etcdpp_add_library(usage
  SOURCES
    src/codec.cc src/lease_holders.cc src/ledger.cc src/ranges.cc src/report.cc src/rows.cc
  DEPS etcdpp::base
  PRIVATE_DEPS etcdpp::messages)

etcdpp_add_test(usage_test
  SOURCES src/codec_test.cc src/ledger_test.cc src/ranges_test.cc
  DEPS etcdpp::usage)
