add_library(etcdpp_ctl STATIC
  absent_commands.cc alarm_commands.cc check_commands.cc cluster_report.cc cluster_survey.cc command.cc completion.cc defrag_command.cc
  downgrade_commands.cc endpoint_commands.cc fields_printer.cc file_owner.cc flags.cc forecast.cc globals.cc go_text.cc hash_kv_command.cc
  history_command.cc interruption.cc json_printer.cc kv_commands.cc kv_requests.cc lease_commands.cc live_screen.cc make_mirror_command.cc
  make_room_command.cc member_commands.cc member_load.cc member_replace_command.cc message_json.cc metrics_page.cc migrate_command.cc
  move_leader_command.cc past_changes.cc past_report.cc past_state.cc printer.cc protobuf_printer.cc put_load.cc recover_command.cc recover_report.cc
  resident_memory.cc restore_command.cc restore_flags.cc scratch_directory.cc session.cc shell_words.cc simple_printer.cc snapshot_commands.cc
  snapshot_download.cc status_command.cc table_printer.cc text_columns.cc top_command.cc top_reading.cc txn_command.cc
  txn_grammar.cc utility_commands.cc watch_command.cc watch_exec.cc write_count.cc yaml_printer.cc zap_log.cc
  printed_command.cc)
target_sources(etcdpp_ctl PRIVATE
  record_format.cc undelete_command.cc undelete/choice.cc undelete/cluster_source.cc undelete/file_sources.cc undelete/objects.cc undelete/order.cc
  undelete/past.cc undelete/plan.cc undelete/report.cc undelete/target.cc)
target_sources(etcdpp_ctl PRIVATE etcdutl_log.cc offline_failure.cc restored_commands.cc start_command.cc)
target_sources(etcdpp_ctl PRIVATE cluster_problems.cc metric_sample.cc page_facts.cc silence.cc)
target_sources(etcdpp_ctl PRIVATE recover_histories.cc recover_state.cc)
target_include_directories(etcdpp_ctl PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(etcdpp_ctl PUBLIC etcdpp::client etcdpp::mvcc etcdpp::recovery etcdpp::server PRIVATE etcdpp::inspect etcdpp::kubernetes etcdpp::net etcdpp_options nlohmann_json::nlohmann_json)
set_source_files_properties(utility_commands.cc PROPERTIES COMPILE_DEFINITIONS "ETCDPP_VERSION=\"${PROJECT_VERSION}\"")

etcdpp_add_tool(etcdppctl SOURCES main.cc DEPS etcdpp_ctl)

etcdpp_add_test(etcdppctl_test
  SOURCES cluster_report_test.cc flags_test.cc forecast_test.cc go_text_test.cc past_state_test.cc printers_test.cc recover_report_test.cc session_test.cc
    top_reading_test.cc txn_grammar_test.cc
    printed_command_test.cc
  DEPS etcdpp_ctl)

etcdpp_add_test(undelete_test SOURCES undelete/plan_test.cc DEPS etcdpp_ctl)
