# The programs as a user starts them. Each name is a script in this folder.
set(e2e_scripts
  # one member
  starts bad_flags config_files go_habits wrong_data_dirs damaged_files full_disk failing_disk end_by_signal
  operator_view bad_calls http_endpoints json_clients lost_output
  # slow, greedy and hostile clients
  many_lists idle_streams hostile_clients greedy_clients long_reads hostile_http
  # clusters
  cluster_starts cluster_view leader_changes failover discovery corruption beside_etcd rolling_upgrade
  # TLS
  tls_ports tls_verdicts tls_rotation tls_floods tls_client
  # etcdppctl
  etcdppctl_e2e etcdctl_arguments same_as_etcdctl same_as_etcdutl cluster_commands file_commands operator_session
  make_mirror checks history interactive top dry_run true_status
  # backups and recovery
  snapshots recover disasters go_back restored_cluster archive_start volumes migrate etcd_by_mistake undelete
  # the dump tools
  dump_commands wal_damage waldump_live waldump_history
  # the commands of the documents
  readme_session waldump_page mvccdump_page backup_page go_back_page cluster_pages kubernetes_page)

if(TARGET etcdppctl AND TARGET etcdppd)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  foreach(script IN LISTS e2e_scripts)
    add_test(NAME ${script}
      COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/${script}.py" $<TARGET_FILE:etcdppctl> $<TARGET_FILE:etcdppd>
      WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
  endforeach()
  set_tests_properties(${e2e_scripts} PROPERTIES TIMEOUT 900 LABELS e2e)
  etcdpp_tests_use_etcd(${e2e_scripts})
  # These load the machine, and judge how long an honest client waits or whether an election is held.
  set_tests_properties(many_lists idle_streams hostile_clients greedy_clients long_reads hostile_http tls_floods
    leader_changes failover checks PROPERTIES RUN_SERIAL ON)
else()
  list(JOIN e2e_scripts ", " left_out)
  message(STATUS "The targets etcdppctl and etcdppd are missing, so these tests are left out: ${left_out}")
endif()
