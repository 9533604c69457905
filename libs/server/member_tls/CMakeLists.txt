etcdpp_add_library(member_tls
  SOURCES
    src/auto_tls.cc src/member_tls.cc src/ports.cc src/certificate_metrics.cc
  DEPS etcdpp::base etcdpp::config etcdpp::net etcdpp::metrics)
