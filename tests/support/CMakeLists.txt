add_library(etcdpp_test_support STATIC campaign.cc fault_env.cc)
target_include_directories(etcdpp_test_support PUBLIC "${CMAKE_SOURCE_DIR}/tests")
target_link_libraries(etcdpp_test_support PUBLIC etcdpp::base PRIVATE etcdpp_options)
etcdpp_compile_in_batches(etcdpp_test_support)

etcdpp_add_test(fault_env_test
  SOURCES fault_env_test.cc
  DEPS etcdpp_test_support)
