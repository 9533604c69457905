# Programs that were written against earlier releases. They must keep building and working, so do not adapt them.
cmake_minimum_required(VERSION 3.25)
project(released LANGUAGES CXX)

if(ETCDPP_SOURCES)
  add_subdirectory("${ETCDPP_SOURCES}" etcdpp EXCLUDE_FROM_ALL)
else()
  find_package(etcdpp REQUIRED)
endif()

function(add_program name source)
  add_executable(${name} ${source})
  target_compile_features(${name} PRIVATE cxx_std_23)
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}")
  target_compile_options(${name} PRIVATE -Wall -Werror -Wno-deprecated-declarations)
  target_link_libraries(${name} PRIVATE ${ARGN})
endfunction()

add_program(50dbe86_pages 50dbe86/pages.cc etcdpp::base)
add_program(50dbe86_log 50dbe86/log.cc etcdpp::wal)
add_program(50dbe86_member 50dbe86/member.cc etcdpp::raft etcdpp::mvcc etcdpp::net)
add_program(065711e_files 065711e/files.cc etcdpp::wal etcdpp::proto etcdpp::bolt)
add_program(ce56b59d_services ce56b59d/services.cc etcdpp::mvcc etcdpp::lease etcdpp::transport etcdpp::net)
add_program(9df2d3d9_inspection 9df2d3d9/inspection.cc etcdpp::wal etcdpp::raft etcdpp::backend etcdpp::net)
