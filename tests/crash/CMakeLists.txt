# Checks what a real etcdppd keeps when all unsynced data is lost. See README.md.
add_library(unsynced_preload SHARED unsynced/preload.c)
set_target_properties(unsynced_preload PROPERTIES C_VISIBILITY_PRESET default C_STANDARD 17)
target_compile_options(unsynced_preload PRIVATE -Wall -Wextra -O2 -fno-sanitize=all)
target_link_options(unsynced_preload PRIVATE -fno-sanitize=all)
target_link_libraries(unsynced_preload PRIVATE ${CMAKE_DL_LIBS})

add_executable(lose_unsynced unsynced/lose_unsynced.cc)
target_link_libraries(lose_unsynced PRIVATE etcdpp_options etcdpp::base)

if(NOT TARGET etcdppd OR NOT TARGET waldump)
  message(STATUS "crash_unsynced is not registered: there is no target etcdppd or waldump")
  return()
endif()
add_test(NAME crash_unsynced COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run_unsynced" WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
add_test(NAME crash_finds_missing_fdatasync COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run_unsynced" --without-sync WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
set_tests_properties(crash_unsynced crash_finds_missing_fdatasync PROPERTIES
  ENVIRONMENT "ETCDPPD=$<TARGET_FILE:etcdppd>;INTEROP_BUILD=${CMAKE_BINARY_DIR}/interop/unsynced;WALDUMP=$<TARGET_FILE:waldump>;LOSE_UNSYNCED=$<TARGET_FILE:lose_unsynced>;CRASH_PRELOAD=$<TARGET_FILE:unsynced_preload>"
  LABELS interop TIMEOUT 900 SKIP_RETURN_CODE 77 RESOURCE_LOCK unsynced COST 100)
# AddressSanitizer would refuse a library that is loaded before it.
set_tests_properties(crash_unsynced crash_finds_missing_fdatasync PROPERTIES
  ENVIRONMENT_MODIFICATION "ASAN_OPTIONS=path_list_append:verify_asan_link_order=0")
etcdpp_tests_use_etcd(crash_unsynced crash_finds_missing_fdatasync)
etcdpp_add_long_test(unsynced 31 [[CLUSTER_DURATION=30m CLUSTER_TIMEOUT=40m tests/crash/run_unsynced cluster]])
get_test_property(crash_unsynced ENVIRONMENT environment)
set_property(TEST long_unsynced APPEND PROPERTY ENVIRONMENT "${environment}")
