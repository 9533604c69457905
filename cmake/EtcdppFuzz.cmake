# Fuzz targets (see tests/fuzz/README.md). The rooms are compiled a second time, with asan, ubsan and coverage.

# With these sanitizers, -Og compiles in half of the time of -O1.
set(ETCDPP_FUZZ_FLAGS -Og -g1 -fno-omit-frame-pointer -fsanitize=address,undefined -fno-sanitize-recover=all)

# etcdpp_fuzzed_room(<room>) defines the target etcdpp_<room>_fuzzed from the sources of etcdpp_<room>, when it is
# needed first.
function(etcdpp_fuzzed_room room)
  if(TARGET etcdpp_${room}_fuzzed)
    return()
  endif()
  get_target_property(folder etcdpp_${room} SOURCE_DIR)
  get_target_property(sources etcdpp_${room} SOURCES)
  get_target_property(libraries etcdpp_${room} LINK_LIBRARIES)
  list(TRANSFORM sources PREPEND "${folder}/" REGEX "^[^/]")
  add_library(etcdpp_${room}_fuzzed STATIC EXCLUDE_FROM_ALL ${sources})
  # Many files are compiled at a time. Otherwise, this second compilation would take a quarter of a whole build.
  # The batches are those of the room itself, because a program may link both, and would find a name in two objects.
  set_target_properties(etcdpp_${room}_fuzzed PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${ETCDPP_BATCH_SIZE})
  target_include_directories(etcdpp_${room}_fuzzed PUBLIC "${folder}/include" "${folder}/src")
  target_compile_options(etcdpp_${room}_fuzzed PRIVATE ${ETCDPP_FUZZ_FLAGS} -fsanitize-coverage=trace-pc)
  foreach(library IN LISTS libraries)
    string(REGEX REPLACE "^etcdpp::(.+)$" "etcdpp_\\1_fuzzed" fuzzed "${library}")
    if(TARGET ${fuzzed})
      set(library ${fuzzed})
    endif()
    target_link_libraries(etcdpp_${room}_fuzzed PUBLIC ${library})
  endforeach()
endfunction()

# etcdpp_add_fuzz_target(<name> SOURCE <file> LIBRARIES <rooms, lowest first> [DEPS <other targets>]
#                        [SEEDS <files, folders>] [SECONDS <processor time of the test, 2>] [MAX_SIZE <bytes, 4096>])
# defines the program bin/fuzz_<name> and the test fuzz_<name>. Rooms that are not named are linked without coverage.
function(etcdpp_add_fuzz_target name)
  cmake_parse_arguments(arg "" "SOURCE;SECONDS;MAX_SIZE" "LIBRARIES;DEPS;SEEDS" ${ARGN})
  if(ETCDPP_SANITIZE MATCHES "thread")
    message(STATUS "fuzz_${name}: left out, because asan cannot be combined with tsan")
    return()
  endif()
  set(linked "")
  foreach(room IN LISTS arg_LIBRARIES)
    etcdpp_fuzzed_room(${room})
    list(PREPEND linked etcdpp_${room}_fuzzed)
  endforeach()
  if(NOT arg_SECONDS)
    set(arg_SECONDS 2)
  endif()
  if(NOT arg_MAX_SIZE)
    set(arg_MAX_SIZE 4096)
  endif()
  if(NOT TARGET etcdpp_fuzz_driver)
    add_library(etcdpp_fuzz_driver OBJECT "${PROJECT_SOURCE_DIR}/tests/fuzz/driver.cc")
    target_compile_options(etcdpp_fuzz_driver PRIVATE ${ETCDPP_FUZZ_FLAGS})
  endif()
  add_executable(fuzz_${name} ${arg_SOURCE})
  target_compile_options(fuzz_${name} PRIVATE ${ETCDPP_FUZZ_FLAGS} -fsanitize-coverage=trace-pc)
  target_link_options(fuzz_${name} PRIVATE -fsanitize=address,undefined)
  target_link_libraries(fuzz_${name} PRIVATE etcdpp_options etcdpp_fuzz_driver ${linked} ${arg_DEPS})
  set_target_properties(fuzz_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")
  etcdpp_only_computes(fuzz_${name})
  add_test(NAME fuzz_${name}
    COMMAND fuzz_${name} --seconds ${arg_SECONDS} --seed 1 --max-size ${arg_MAX_SIZE} --artifacts ${CMAKE_BINARY_DIR} ${arg_SEEDS}
    WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
  set_tests_properties(fuzz_${name} PROPERTIES TIMEOUT 600 LABELS fuzz)
  list(JOIN arg_SEEDS " " seeds)
  etcdpp_add_long_test(fuzz_${name} 2
    "$BIN/fuzz_${name} --seconds 120 --seed $RANDOM --max-size ${arg_MAX_SIZE} --artifacts $BIN/.. ${seeds}")
endfunction()
