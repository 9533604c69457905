etcdpp_add_library(exchange
  SOURCES src/errc.cc src/export.cc src/import.cc src/row_check.cc src/row_stream.cc
  DEPS etcdpp::base etcdpp::backend etcdpp::bolt etcdpp::mvcc)

etcdpp_add_test(exchange_test
  SOURCES src/exchange_test.cc src/row_stream_test.cc
  DEPS etcdpp::exchange)
