# The version with its commit. No library links this, so a new commit compiles one small file and links few programs.
set(generated "${CMAKE_CURRENT_BINARY_DIR}/release.cc")
add_custom_target(etcdpp_describe_release BYPRODUCTS "${generated}" COMMENT "Looking up the commit" VERBATIM
  COMMAND "${CMAKE_COMMAND}" "-DSOURCE=${PROJECT_SOURCE_DIR}" "-DVERSION=${PROJECT_VERSION}" "-DOUTPUT=${generated}"
    -P "${CMAKE_CURRENT_SOURCE_DIR}/describe.cmake")
add_library(etcdpp_release STATIC "${generated}")
add_dependencies(etcdpp_release etcdpp_describe_release)
target_include_directories(etcdpp_release PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
