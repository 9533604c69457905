etcdpp_add_library(relay SOURCES src/endpoints.cc DEPS etcdpp::base etcdpp::net)

etcdpp_add_test(relay_test SOURCES src/endpoints_test.cc DEPS etcdpp::relay)
