# Checks of the source tree. docs/STYLE.md has the rules, and tidy.py the checks.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(tidy Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/tidy.py" "${CMAKE_SOURCE_DIR}")

add_test(NAME tidy_self_test COMMAND ${tidy} --self-test)
add_test(NAME tidy COMMAND ${tidy})
add_test(NAME tidy_headers
  COMMAND ${tidy} --headers "${CMAKE_CXX_COMPILER}" "${CMAKE_BINARY_DIR}/tidy/headers" "$<TARGET_PROPERTY:etcdpp_messages,BINARY_DIR>/gen")
add_test(NAME tidy_locks
  COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/locks.py" "${CMAKE_SOURCE_DIR}" "${CMAKE_BINARY_DIR}/tidy/locks"
    "$<TARGET_PROPERTY:etcdpp_messages,BINARY_DIR>/gen")
add_test(NAME tidy_std_names
  COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/std_names.py" "${CMAKE_SOURCE_DIR}" "${CMAKE_CXX_COMPILER}")
set_tests_properties(tidy_locks PROPERTIES SKIP_RETURN_CODE 77)
set_tests_properties(tidy_self_test tidy tidy_headers tidy_locks tidy_std_names PROPERTIES LABELS "tidy" TIMEOUT 600)

foreach(linter clang_format clang_tidy ruff mypy gofmt go_vet shellcheck eslint tsc)
  add_test(NAME lint_${linter}
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/lint.py" "${CMAKE_SOURCE_DIR}" "${CMAKE_BINARY_DIR}" ${linter})
  set_tests_properties(lint_${linter} PROPERTIES LABELS "tidy" TIMEOUT 1800 SKIP_RETURN_CODE 77)
endforeach()
set_property(TEST lint_clang_tidy lint_go_vet tidy_headers tidy_locks APPEND PROPERTY LABELS compiles)
set_tests_properties(lint_clang_tidy tidy_headers tidy_locks PROPERTIES PROCESSORS 2 TIMEOUT 1800)

# The pages in docs/reference say what the programs say.
add_test(NAME reference
  COMMAND Python3::Interpreter "${CMAKE_SOURCE_DIR}/scripts/reference" --check --bin "$<TARGET_FILE_DIR:etcdppd>")
set_tests_properties(reference PROPERTIES LABELS "tidy" TIMEOUT 300)

set_property(TEST tidy reference lint_clang_format lint_ruff lint_gofmt lint_shellcheck APPEND PROPERTY LABELS quick)
