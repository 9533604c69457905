etcdpp_add_library(tracing
  SOURCES src/otlp.cc src/trace_parent.cc src/tracer.cc
  DEPS etcdpp::base etcdpp::net
  PRIVATE_DEPS etcdpp::proto)

etcdpp_add_test(tracing_test
  SOURCES src/trace_parent_test.cc
  DEPS etcdpp::tracing)
