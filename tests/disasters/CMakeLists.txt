# Random disasters with real processes, each of which ends with `etcdppctl recover`. See generate.py.
if(TARGET etcdppctl AND TARGET etcdppd AND TARGET waldump AND TARGET mvccdump)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME random_disasters
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/generate.py" $<TARGET_FILE_DIR:etcdppctl>)
  set_tests_properties(random_disasters PROPERTIES TIMEOUT 900 LABELS "e2e" SKIP_RETURN_CODE 77)
endif()
