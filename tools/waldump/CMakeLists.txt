add_library(etcdpp_waldump STATIC flags.cc terminal.cc archives.cc)
target_include_directories(etcdpp_waldump PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(etcdpp_waldump PUBLIC etcdpp::inspect etcdpp::history PRIVATE etcdpp_options CLI11::CLI11 etcdpp_release)

etcdpp_add_packaged_tool(waldump SOURCES main.cc DEPS etcdpp_waldump)

if(NOT BUILD_TESTING)
  return()
endif()

etcdpp_add_test(waldump_test
  SOURCES waldump_test.cc
  DEPS etcdpp_waldump)
target_compile_definitions(waldump_test PRIVATE WALDUMP="$<TARGET_FILE:waldump>")
add_dependencies(waldump_test waldump)
