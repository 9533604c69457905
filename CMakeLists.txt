cmake_minimum_required(VERSION 3.25)
project(etcdpp VERSION 0.4.0 DESCRIPTION "A drop-in replacement of etcd v3.7" LANGUAGES CXX C)

list(APPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_SOURCE_DIR}/cmake")
include(EtcdppTargets)
include(EtcdppDependencies)
include(EtcdppFuzz)
include(EtcdppProfile)

enable_testing()

add_subdirectory(libs)
add_subdirectory(tools)
add_subdirectory(tests)
add_subdirectory(bench)
add_subdirectory(package)
include(EtcdppInstall)

# For `scripts/test --long`.
get_property(long_tests GLOBAL PROPERTY ETCDPP_LONG_TESTS)
file(WRITE "${CMAKE_BINARY_DIR}/long_tests.txt" "${long_tests}")
