# Several members with their real threads in one process. See local_cluster.cc.
add_executable(etcdpp_local_cluster local_cluster.cc local_network.cc)
target_include_directories(etcdpp_local_cluster PRIVATE "${CMAKE_SOURCE_DIR}/libs/server/src")
target_link_libraries(etcdpp_local_cluster PRIVATE etcdpp_options etcdpp::server fmt::fmt)
# The times that the tests measure depend on the allocator, so it is that of etcdppd.
if(mimalloc_FOUND AND NOT ETCDPP_SANITIZE)
  target_link_libraries(etcdpp_local_cluster PRIVATE mimalloc)
endif()
set_target_properties(etcdpp_local_cluster PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")

find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(script large_deletion lost_leader snapshot_to_member)
  add_test(NAME ${script}
    COMMAND Python3::Interpreter "${CMAKE_SOURCE_DIR}/tests/e2e/${script}.py" $<TARGET_FILE:etcdpp_local_cluster>
    WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
  set_tests_properties(${script} PROPERTIES TIMEOUT 300 LABELS e2e)
endforeach()
set_tests_properties(large_deletion PROPERTIES RUN_SERIAL ON)
