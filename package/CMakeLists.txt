# The programs of the packages. The target static_programs links the objects of this build once more, with all libraries
# inside, into <build>/static. So nothing but the files of static/ is compiled for a package.

add_library(etcdpp_static_start OBJECT EXCLUDE_FROM_ALL static/isolation.cc)
target_link_libraries(etcdpp_static_start PRIVATE etcdpp_options OpenSSL::Crypto)

# A program takes from this archive only the files that it needs.
add_library(etcdpp_static_parts STATIC EXCLUDE_FROM_ALL static/fmt.cc static/localhost.cc)
target_link_libraries(etcdpp_static_parts PRIVATE etcdpp_options fmt::fmt)
target_link_options(etcdpp_static_parts INTERFACE LINKER:--wrap=getaddrinfo)

# Debian has no static mimalloc.
add_library(etcdpp_static_allocator OBJECT EXCLUDE_FROM_ALL static/allocator.cc)
target_link_libraries(etcdpp_static_allocator PRIVATE etcdpp_options INTERFACE jemalloc_pic)

add_custom_target(static_programs)
foreach(program etcdppd etcdppctl waldump mvccdump)
  add_executable(static_${program} EXCLUDE_FROM_ALL)
  target_link_libraries(static_${program} PRIVATE ${program}_objects etcdpp_static_start etcdpp_static_parts)
  target_link_options(static_${program} PRIVATE -static-pie
    "LINKER:--gc-sections,--strip-debug,-z,relro,-z,now,-Map=${CMAKE_BINARY_DIR}/static/${program}.map")
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    target_link_options(static_${program} PRIVATE LINKER:-z,pack-relative-relocs)
  endif()
  set_target_properties(static_${program} PROPERTIES
    OUTPUT_NAME ${program} RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/static" SKIP_BUILD_RPATH ON
    CXX_LINKER_LAUNCHER "${CMAKE_CURRENT_SOURCE_DIR}/link_statically.py"
    LINK_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/link_statically.py")
  add_dependencies(static_programs static_${program})
endforeach()
target_link_libraries(static_etcdppd PRIVATE etcdpp_static_allocator)

add_library(etcdpp_write_profile OBJECT EXCLUDE_FROM_ALL static/write_profile.cc)
target_link_options(etcdpp_write_profile INTERFACE LINKER:--wrap=raise)
if(ETCDPP_PROFILE STREQUAL "generate")
  target_link_libraries(static_etcdppd PRIVATE etcdpp_write_profile)
endif()
