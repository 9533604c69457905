# Checks that a separate project can use the result of `cmake --install`.
if(ETCDPP_SANITIZE)
  message(STATUS "install is left out, because the separate project does not link the sanitizer")
  return()
endif()
add_test(NAME install COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run" "${CMAKE_BINARY_DIR}" "${CMAKE_CXX_COMPILER}")
add_test(NAME released_programs COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/released/run" "${CMAKE_CXX_COMPILER}" "${CMAKE_BINARY_DIR}")
add_test(NAME packager COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/packager" "${CMAKE_CXX_COMPILER}" "${CMAKE_BINARY_DIR}")
set_tests_properties(install packager released_programs PROPERTIES TIMEOUT 900)
