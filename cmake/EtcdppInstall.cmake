# `cmake --install` has two components. `programs` has the programs with their manual, completions and systemd units.
# `libraries` has, for find_package(etcdpp), the libraries that are useful by themselves. tests/install uses both.

include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

# Unlike CMAKE_INSTALL_LIBDIR, this is the same for all architectures.
set(ETCDPP_INSTALL_UNITDIR lib/systemd/system CACHE STRING "The folder for systemd's units, absolute or below the prefix")

set(runnable ON)
find_package(Python3 QUIET COMPONENTS Interpreter)
if(CMAKE_CROSSCOMPILING AND NOT CMAKE_CROSSCOMPILING_EMULATOR)
  set(runnable OFF)
  message(WARNING "No man pages and completions will be installed, because the programs print them and cannot run here. "
    "To get them, set CMAKE_CROSSCOMPILING_EMULATOR.")
elseif(NOT Python3_FOUND)
  message(WARNING "No man pages will be installed, because Python 3 was not found.")
endif()

# etcdpp_install_beside_programs(<folder of the built programs> <arguments of install>…)
function(etcdpp_install_beside_programs programs)
  install(PROGRAMS dist/backup/etcdpp-backup TYPE BIN ${ARGN})
  install(FILES LICENSE README.md CHANGELOG.md SECURITY.md TYPE DOC ${ARGN})
  install(DIRECTORY docs dist TYPE DOC ${ARGN}
    PATTERN etcdpp-backup PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
  install(CODE "set(built_programs [[${programs}]])" ${ARGN})
  install(SCRIPT "${PROJECT_BINARY_DIR}/install_generated_files.cmake" ${ARGN})
endfunction()
configure_file(cmake/install_generated_files.cmake.in install_generated_files.cmake @ONLY)

install(TARGETS etcdppd etcdppctl waldump mvccdump RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}" COMPONENT programs)
etcdpp_install_beside_programs("$<TARGET_FILE_DIR:etcdppd>" COMPONENT programs)
# scripts/package builds only the static programs, and takes the same files from this component.
etcdpp_install_beside_programs("$<TARGET_FILE_DIR:static_etcdppd>" COMPONENT beside_static_programs EXCLUDE_FROM_ALL)

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME libraries)
set(installed base raft proto wal bolt backend mvcc lease net transport compat)
foreach(room IN LISTS installed)
  set_target_properties(etcdpp_${room} PROPERTIES EXPORT_NAME ${room})
  install(TARGETS etcdpp_${room} EXPORT etcdpp ARCHIVE DESTINATION "${CMAKE_INSTALL_LIBDIR}" INCLUDES DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}")
  get_target_property(folder etcdpp_${room} SOURCE_DIR)
  install(DIRECTORY "${folder}/include/etcdpp" DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}")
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
