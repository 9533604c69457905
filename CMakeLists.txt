cmake_minimum_required(VERSION 3.25)

# The flags that are tested and measured. They must be set before project(), which would set CMake's own.
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
  set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1" CACHE STRING "Flags of the C++ compiler for the build type Release")
endif()

project(etcdpp VERSION 0.4.0 DESCRIPTION "A drop-in replacement of etcd v3.7" LANGUAGES CXX C)

if(PROJECT_IS_TOP_LEVEL)
  if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
    message(STATUS "No CMAKE_BUILD_TYPE was given, so it is Release")
    set_property(CACHE CMAKE_BUILD_TYPE PROPERTY VALUE Release)
  endif()
  option(BUILD_TESTING "Build the tests and the benchmarks" ON)
else()
  set(BUILD_TESTING OFF)
endif()

list(APPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_SOURCE_DIR}/cmake")
include(EtcdppTargets)
include(EtcdppDependencies)
include(EtcdppFuzz)
include(EtcdppProfile)

if(BUILD_TESTING)
  enable_testing()
endif()

add_subdirectory(libs)
add_subdirectory(tools)
add_subdirectory(package)
include(EtcdppInstall)

if(BUILD_TESTING)
  add_subdirectory(tests)
  add_subdirectory(bench)
  # For `scripts/test --long`.
  get_property(long_tests GLOBAL PROPERTY ETCDPP_LONG_TESTS)
  file(WRITE "${CMAKE_BINARY_DIR}/long_tests.txt" "${long_tests}")
endif()
