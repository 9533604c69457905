# The programs as a user starts them. Each script in a folder is a test of the same name; support/ has their modules.
file(GLOB scripts CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" */*.py)
list(FILTER scripts EXCLUDE REGEX "^support/")
# These need an earlier release, large downloads or much data, so only tests/long has them.
list(FILTER scripts EXCLUDE REGEX "/(lagging_member_memory|rolling_upgrade|users_upgrade|disaster_drill|shadow_setups|shadow_patroni|azure_backups).py$")
foreach(script IN LISTS scripts)
  get_filename_component(subject "${script}" DIRECTORY)
  get_filename_component(name "${script}" NAME_WE)
  add_test(NAME ${name} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run" ${name} WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
  set_tests_properties(${name} PROPERTIES TIMEOUT 900 LABELS "e2e;${subject}" ENVIRONMENT "BIN=${CMAKE_BINARY_DIR}/bin")
  etcdpp_tests_use_etcd(${name})
endforeach()

# A basic test needs no root, no real etcd, and no program that `scripts/setup --basic-tests` does not provide.
set_property(TEST etcdppctl_e2e readme_session cluster_view bad_calls bad_flags operator_view backup_page released_data
  APPEND PROPERTY LABELS basic quick)
set_property(TEST first_hour tls_client restored_cluster APPEND PROPERTY LABELS basic)

add_test(NAME replace_ports COMMAND python3 -B -m doctest "${CMAKE_CURRENT_SOURCE_DIR}/support/ports.py")
set_tests_properties(replace_ports PROPERTIES LABELS e2e)

# The build fetches MinIO, so that no test has to wait for it.
add_test(NAME minio_fetched COMMAND python3 "${CMAKE_CURRENT_SOURCE_DIR}/support/buckets.py")
set_tests_properties(minio_fetched PROPERTIES
  TIMEOUT 1800 LABELS "e2e;compiles" SKIP_RETURN_CODE 77 ENVIRONMENT "BIN=${CMAKE_BINARY_DIR}/bin")

# These keep two processors busy.
set_tests_properties(hostile_http greedy_clients many_lists tls_floods same_as_etcdctl PROPERTIES PROCESSORS 2)
# It checks that a busy leader is not deposed, so nothing else may keep the leader from running.
set_tests_properties(large_deletion PROPERTIES RUN_SERIAL ON COST 500)
# The member drops a request whose sender stalls, so nothing else may keep the sender from running.
set_tests_properties(failing_disk PROPERTIES RUN_SERIAL ON)
# The longest ones begin first.
set_tests_properties(same_as_etcdctl disasters go_back cluster_pages hostile_http etcdctl_arguments json_clients cluster_commands
  PROPERTIES COST 100)
