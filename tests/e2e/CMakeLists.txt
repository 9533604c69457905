# The programs as a user starts them. Each name is a script in this folder.
set(e2e_scripts etcdppctl_e2e readme_session operator_session many_lists idle_streams
  starts bad_flags wrong_data_dirs damaged_files full_disk failing_disk end_by_signal hostile_clients greedy_clients long_reads operator_view etcdctl_arguments hostile_http bad_calls http_endpoints
  tls_ports tls_rotation tls_floods
  mvccdump_page
  restored_cluster archive_start volumes etcd_by_mistake
  cluster_commands cluster_starts cluster_view leader_changes failover file_commands make_mirror checks discovery corruption
  wal_damage waldump_page waldump_live waldump_history json_clients backup_page cluster_pages kubernetes_page undelete snapshots recover disasters same_as_etcdctl same_as_etcdutl history interactive top dry_run migrate go_back go_back_page
  lost_output
  true_status beside_etcd rolling_upgrade)
if(TARGET etcdppctl AND TARGET etcdppd)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  foreach(script IN LISTS e2e_scripts)
    add_test(NAME ${script}
      COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/${script}.py" $<TARGET_FILE:etcdppctl> $<TARGET_FILE:etcdppd>
      WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
    set_tests_properties(${script} PROPERTIES TIMEOUT 300 LABELS "e2e")
  endforeach()
  set_tests_properties(json_clients migrate tls_floods volumes etcd_by_mistake beside_etcd rolling_upgrade PROPERTIES SKIP_RETURN_CODE 77)
  # They build the real etcd's programs, as the suites of tests/interop do.
  set_tests_properties(disasters PROPERTIES TIMEOUT 900)
  set_tests_properties(mvccdump_page PROPERTIES ENVIRONMENT "INTEROP_BUILD=${CMAKE_BINARY_DIR}/interop" RESOURCE_LOCK interop TIMEOUT 900 SKIP_RETURN_CODE 77)
  set_tests_properties(etcd_by_mistake snapshots recover same_as_etcdctl same_as_etcdutl migrate go_back cluster_pages cluster_commands file_commands make_mirror beside_etcd PROPERTIES
    ENVIRONMENT "INTEROP_BUILD=${CMAKE_BINARY_DIR}/interop" RESOURCE_LOCK interop TIMEOUT 900)
else()
  list(JOIN e2e_scripts ", " left_out)
  message(STATUS "The targets etcdppctl and etcdppd are missing, so these tests are left out: ${left_out}")
endif()
