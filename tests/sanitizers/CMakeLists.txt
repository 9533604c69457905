# Each sanitizer of this build must report a planted offence in a file, because scripts/test looks only there.
if(NOT ETCDPP_SANITIZE)
  return()
endif()

etcdpp_add_tool(planted_offences SOURCES planted_offences.cc DEPS Threads::Threads)
add_dependencies(etcdpp_quick planted_offences)
string(REPLACE "address" "address,leak" sanitizers "${ETCDPP_SANITIZE}")
string(REPLACE "," ";" sanitizers "${sanitizers}")
foreach(sanitizer IN LISTS sanitizers)
  add_test(NAME ${sanitizer}_sanitizer_reports
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/expect_report" "$<TARGET_FILE:planted_offences>" ${sanitizer})
  set_tests_properties(${sanitizer}_sanitizer_reports PROPERTIES LABELS "basic;quick" TIMEOUT 600)
endforeach()
