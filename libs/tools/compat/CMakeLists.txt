# What earlier releases offered and today's libraries do not, as forwards to its successors. Nothing in this project
# uses it. tests/install/released has programs that do.
etcdpp_add_library(compat
  SOURCES src/wal.cc
  PRIVATE_DEPS etcdpp::inspect)

# Other projects get it along with the libraries that had these names, by find_package and by add_subdirectory.
target_link_libraries(etcdpp_wal INTERFACE $<INSTALL_INTERFACE:etcdpp::compat>)
if(NOT PROJECT_IS_TOP_LEVEL)
  target_link_libraries(etcdpp_wal INTERFACE $<BUILD_INTERFACE:etcdpp_compat>)
  target_include_directories(etcdpp_base INTERFACE "$<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>")
endif()
