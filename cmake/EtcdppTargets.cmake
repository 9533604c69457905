# With these functions, the CMakeLists.txt of a room is only a list of its files.

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_VISIBILITY_PRESET hidden)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # we have no modules, and the scan would turn unity builds off
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
# No object names the folder of the sources, so packages are reproducible, and clones share one ccache.
add_compile_options("-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.")

option(ETCDPP_WERROR "Warnings are errors" OFF)
option(ETCDPP_UNITY "Compile the files of a room as one: half of the time, and more to do again after a change" ON)
option(ETCDPP_FAILPOINTS "Compile the failpoints in" OFF)
set(ETCDPP_SANITIZE "" CACHE STRING "address, undefined, thread (a list for -fsanitize)")

add_library(etcdpp_options INTERFACE)
target_compile_options(etcdpp_options INTERFACE
  -Wall -Wextra -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -fno-omit-frame-pointer
  $<$<CXX_COMPILER_ID:Clang>:-Wno-missing-designated-field-initializers>
  $<$<BOOL:${ETCDPP_WERROR}>:-Werror>)
if(ETCDPP_FAILPOINTS)
  target_compile_definitions(etcdpp_options INTERFACE ETCDPP_FAILPOINTS=1)
endif()
if(ETCDPP_SANITIZE)
  add_compile_options(-fsanitize=${ETCDPP_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${ETCDPP_SANITIZE})
  # As a shared library beside ASan's, GCC's UBSan ignores log_path, and scripts/test would not see its reports.
  add_link_options("$<$<CXX_COMPILER_ID:GNU>:-static-libasan;-static-libubsan>")
endif()

# What the tests with the label `quick` need. Those with the label `basic` also need the simulator.
add_custom_target(etcdpp_quick)

# This makes all but the largest libraries one unit. Those would need too much memory, and leave other cores waiting.
set(ETCDPP_BATCH_SIZE 40)

# etcdpp_compile_in_batches(<target>…) compiles many files as one, if ETCDPP_UNITY is on. Half of the time for a single
# file goes into headers and their templates. Private names must then differ within a target.
function(etcdpp_compile_in_batches)
  set_target_properties(${ARGN} PROPERTIES UNITY_BUILD ${ETCDPP_UNITY} UNITY_BUILD_BATCH_SIZE ${ETCDPP_BATCH_SIZE})
endfunction()

# etcdpp_compile_alone(<source>…) is for files with a private name that another file of their batch has too.
function(etcdpp_compile_alone)
  set_source_files_properties(${ARGN} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()

# etcdpp_optimize_less(<target>…) is for code whose speed no user notices. It compiles in three quarters of the time.
function(etcdpp_optimize_less)
  foreach(target IN LISTS ARGN)
    target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-O1>)
  endforeach()
endfunction()

# etcdpp_add_library(<room> SOURCES … DEPS … PRIVATE_DEPS …) defines the target etcdpp_<room> with the alias
# etcdpp::<room>. Its public headers are in include/etcdpp/<room>/.
function(etcdpp_add_library room)
  cmake_parse_arguments(arg "" "" "SOURCES;DEPS;PRIVATE_DEPS" ${ARGN})
  add_library(etcdpp_${room} STATIC ${arg_SOURCES})
  add_library(etcdpp::${room} ALIAS etcdpp_${room})
  target_include_directories(etcdpp_${room} PUBLIC "$<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>" PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}/src")
  target_link_libraries(etcdpp_${room} PUBLIC ${arg_DEPS} PRIVATE $<BUILD_INTERFACE:etcdpp_options> ${arg_PRIVATE_DEPS})
  etcdpp_compile_in_batches(etcdpp_${room})
endfunction()

# etcdpp_add_known_bugs(<room> <source>…) defines etcdpp_<room>_with_bugs for the simulator: these sources once more, with
# their known bugs in them. Its objects replace those of the library, which therefore must not share an object with other sources.
function(etcdpp_add_known_bugs room)
  set_source_files_properties(${ARGN} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  add_library(etcdpp_${room}_with_bugs OBJECT EXCLUDE_FROM_ALL ${ARGN})
  target_compile_definitions(etcdpp_${room}_with_bugs PUBLIC ETCDPP_KNOWN_BUGS)
  target_include_directories(etcdpp_${room}_with_bugs PRIVATE src)
  target_link_libraries(etcdpp_${room}_with_bugs PUBLIC etcdpp::${room} PRIVATE etcdpp_options fmt::fmt)
  etcdpp_compile_in_batches(etcdpp_${room}_with_bugs)
endfunction()

# etcdpp_add_test(<name> SOURCES … DEPS … [LABELS …] [ARGS …]) defines a doctest program, which is one
# test for ctest. With BUILD_TESTING=OFF it defines nothing, so whatever else names that program needs an `if`.
function(etcdpp_add_test name)
  if(NOT BUILD_TESTING)
    return()
  endif()
  cmake_parse_arguments(arg "" "" "SOURCES;DEPS;LABELS;ARGS" ${ARGN})
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE etcdpp_options ${arg_DEPS} etcdpp_doctest_main)
  # Half of the time to compile a test goes into headers, and most of the rest into optimizing code that runs only once.
  set_target_properties(${name} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 16)
  target_compile_options(${name} PRIVATE -Og)
  # A test may include private headers of its own room.
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/src")
    target_include_directories(${name} PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}/src")
  endif()
  add_test(NAME ${name} COMMAND ${name} ${arg_ARGS} WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
  # The timeout only ends a test that hangs. A slow or busy machine must not reach it.
  set_tests_properties(${name} PROPERTIES TIMEOUT 1800 LABELS "basic;quick;${arg_LABELS}")
  add_dependencies(etcdpp_quick ${name})
endfunction()

# etcdpp_add_tool(<name> SOURCES … DEPS …) defines a program in <build>/bin.
function(etcdpp_add_tool name)
  cmake_parse_arguments(arg "" "" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE etcdpp_options ${arg_DEPS})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")
  etcdpp_compile_in_batches(${name})
endfunction()

# etcdpp_add_packaged_tool(<name> SOURCES … DEPS …) does the same with the objects in a target of their own,
# <name>_objects. So the static program of the packages can be built without linking this one.
function(etcdpp_add_packaged_tool name)
  cmake_parse_arguments(arg "" "" "SOURCES;DEPS" ${ARGN})
  add_library(${name}_objects OBJECT ${arg_SOURCES})
  target_link_libraries(${name}_objects PUBLIC etcdpp_options ${arg_DEPS})
  etcdpp_compile_in_batches(${name}_objects)
  etcdpp_add_tool(${name} DEPS ${name}_objects)
  add_dependencies(etcdpp_quick ${name})
endfunction()

# etcdpp_only_computes(<target>…) lets ctest run these programs at a low priority. They then use the time in which other
# tests wait, and do not delay the heartbeats of those tests' members.
function(etcdpp_only_computes)
  if(CMAKE_VERSION VERSION_LESS 3.29)
    set_target_properties(${ARGN} PROPERTIES CROSSCOMPILING_EMULATOR nice)
  else()
    set_target_properties(${ARGN} PROPERTIES TEST_LAUNCHER nice)
  endif()
endfunction()

# etcdpp_tests_use_etcd(<test>…) gives these tests the programs of a real etcd, in the folder that ETCD_TOOLS names. The
# test etcd_tools builds them once, before all others. Without Go the folder stays empty, and a test that can then check
# nothing exits with 77.
function(etcdpp_tests_use_etcd)
  set_property(TEST ${ARGN} APPEND PROPERTY ENVIRONMENT "ETCD_TOOLS=${CMAKE_BINARY_DIR}/interop")
  set_tests_properties(${ARGN} PROPERTIES FIXTURES_REQUIRED etcd SKIP_RETURN_CODE 77)
endfunction()

# etcdpp_add_long_test(<name> <minutes> <command>) defines the test long_<name>, which only `scripts/test --long` runs.
# It takes about so many minutes on two cores. bash runs the command in the repository's root, and $BIN names the folder
# of the programs.
function(etcdpp_add_long_test name minutes command)
  add_test(NAME long_${name} CONFIGURATIONS Long COMMAND bash -ec "${command}" WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
  math(EXPR seconds "${minutes} * 60 * 5 + 600")
  set_tests_properties(long_${name} PROPERTIES LABELS long TIMEOUT ${seconds} ENVIRONMENT "BIN=${CMAKE_BINARY_DIR}/bin")
  etcdpp_tests_use_etcd(long_${name})
  set_property(GLOBAL APPEND_STRING PROPERTY ETCDPP_LONG_TESTS "${name}\t${minutes}\t${command}\n")
endfunction()
