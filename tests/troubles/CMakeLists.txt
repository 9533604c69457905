# A few quick troubles. The hundred seeds are a long test. See README.md.
if(TARGET etcdppctl AND TARGET etcdppd)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME troubles
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/generate.py" $<TARGET_FILE_DIR:etcdppctl> --jobs 3
      --troubles stopped wrong_password keys_fill_quota expired_certificate runaway_writer corrupt_rows)
  set_tests_properties(troubles PROPERTIES TIMEOUT 900 LABELS "e2e" SKIP_RETURN_CODE 77)
  etcdpp_tests_use_etcd(troubles)
endif()
