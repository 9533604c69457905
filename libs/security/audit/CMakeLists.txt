etcdpp_add_library(audit
  SOURCES src/json_text.cc src/log.cc src/log_file.cc src/record.cc src/subject.cc
  DEPS etcdpp::base
  PRIVATE_DEPS etcdpp::proto)

etcdpp_add_test(audit_test
  SOURCES src/log_test.cc src/record_test.cc
  DEPS etcdpp::audit etcdpp::proto etcdpp_test_support)
