# `cmake --install` installs the programs, and for find_package(etcdpp) the libraries that are useful by themselves.
# tests/install builds a small project with them.

include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

install(TARGETS etcdppd etcdppctl waldump mvccdump RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}")

set(installed base raft proto wal bolt backend mvcc lease net transport compat)
foreach(room IN LISTS installed)
  set_target_properties(etcdpp_${room} PROPERTIES EXPORT_NAME ${room})
  install(TARGETS etcdpp_${room} EXPORT etcdpp ARCHIVE DESTINATION "${CMAKE_INSTALL_LIBDIR}" INCLUDES DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}")
  install(DIRECTORY "libs/${room}/include/etcdpp" DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}")
endforeach()

# The other libraries that these link are installed without their headers.
set(unvisited ${installed})
while(unvisited)
  list(POP_FRONT unvisited library)
  get_target_property(linked etcdpp_${library} LINK_LIBRARIES)
  list(FILTER linked INCLUDE REGEX "^etcdpp::")
  list(TRANSFORM linked REPLACE "^etcdpp::" "")
  list(REMOVE_ITEM linked messages ${installed})
  foreach(needed IN LISTS linked)
    set_target_properties(etcdpp_${needed} PROPERTIES EXPORT_NAME internal_${needed})
    install(TARGETS etcdpp_${needed} EXPORT etcdpp ARCHIVE DESTINATION "${CMAKE_INSTALL_LIBDIR}")
  endforeach()
  list(APPEND installed ${linked})
  list(APPEND unvisited ${linked})
endwhile()

# The generated messages of etcd's protocol, which the entries of a log contain: <etcdserverpb/raft_internal.pb.h>.
set(messages "${CMAKE_INSTALL_INCLUDEDIR}/etcdpp-messages")
set_target_properties(etcdpp_messages PROPERTIES EXPORT_NAME messages)
install(TARGETS etcdpp_messages EXPORT etcdpp ARCHIVE DESTINATION "${CMAKE_INSTALL_LIBDIR}" INCLUDES DESTINATION "${messages}")
get_target_property(generated etcdpp_messages BINARY_DIR)
install(DIRECTORY "${generated}/gen/" DESTINATION "${messages}" FILES_MATCHING PATTERN "*.pb.h" PATTERN "*.grpc.pb.h" EXCLUDE)

set(package "${CMAKE_INSTALL_LIBDIR}/cmake/etcdpp")
install(EXPORT etcdpp NAMESPACE etcdpp:: FILE etcdppTargets.cmake DESTINATION "${package}")
write_basic_package_version_file("${CMAKE_BINARY_DIR}/etcdppConfigVersion.cmake" COMPATIBILITY SameMajorVersion)
install(FILES cmake/etcdppConfig.cmake cmake/EtcdppLibraries.cmake "${CMAKE_BINARY_DIR}/etcdppConfigVersion.cmake" DESTINATION "${package}")
