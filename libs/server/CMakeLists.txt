etcdpp_add_library(server
  SOURCES
    src/apply/alarm.cc src/apply/applier.cc src/apply/cluster.cc src/apply/compaction.cc src/apply/delete_range.cc
    src/apply/lease.cc src/apply/put.cc src/apply/quota.cc src/apply/txn.cc
    src/archive/archive_file.cc src/archive/archiver.cc src/archive/chapter.cc src/archive/log_archive.cc
    src/http/browser_access.cc src/http/endpoints.cc src/http/health.cc src/http/metrics_endpoint.cc src/http/debug_vars.cc
    src/metrics/client_versions.cc src/metrics/families.cc src/metrics/grpc_metrics.cc src/metrics/health_checks.cc src/metrics/metrics_page.cc src/metrics/peer_metrics.cc src/metrics/process_stats.cc
    src/metrics/promotions.cc src/metrics/request_times.cc
    src/rpc/auth_service.cc src/rpc/cluster_service.cc src/rpc/health_service.cc src/rpc/history_loop.cc src/rpc/hub_host.cc src/rpc/interceptors.cc src/rpc/leader_watch.cc src/rpc/kv_service.cc src/rpc/lease_service.cc src/rpc/maintenance_service.cc
    src/rpc/range_answer.cc src/rpc/range_stream.cc src/rpc/request_log.cc src/rpc/row_producer.cc src/rpc/service.cc src/rpc/small_reads.cc src/rpc/snapshot_places.cc src/rpc/snapshot_sender.cc src/rpc/status_map.cc src/rpc/validation.cc src/rpc/lease_lists.cc src/rpc/local_call.cc src/rpc/local_client.cc
    src/rpc/call_queue.cc src/rpc/watch_response.cc src/rpc/watch_service.cc
    src/network/corruption_checks.cc src/network/initial_check.cc src/network/peer_client.cc src/network/peer_endpoints.cc src/network/peer_network.cc src/network/snapshot_transfers.cc src/network/state_watch.cc
    src/discovery_dns.cc src/discovery_registry.cc src/joining.cc src/key_hasher.cc src/lone_survivor.cc src/low_priority_threads.cc src/member_changes.cc src/membership_rules.cc
    src/applied_state.cc src/apply_loop.cc src/auto_compactor.cc src/bootstrap.cc src/cluster.cc src/cluster_version.cc src/committer.cc src/conf_state_json.cc src/database_position.cc src/errc.cc src/member.cc src/memory_lock.cc src/free_memory.cc src/deep_stack.cc src/entry_decoder.cc src/legacy_request.cc
    src/answer_size.cc src/comparison_memo.cc src/long_answer.cc src/membership.cc src/offline_takeover.cc src/outgoing_snapshot.cc src/primary_lessor.cc
    src/proposer.cc src/raft_loop.cc src/range_selection.cc src/range_selector.cc src/read_allowance.cc src/read_indexer.cc src/read_only_txn.cc
    src/received_snapshot.cc src/replay.cc src/request_codec.cc src/row_sorter.cc src/rpc/compare_ahead.cc src/rpc/long_reply.cc
    src/rpc/write_conflicts.cc src/server.cc src/service_manager.cc src/small_buckets.cc src/snapshot_installer.cc src/snapshot_recovery.cc
    src/standstill.cc src/state_comparison.cc src/storage.cc src/takeover.cc src/threads.cc src/transfer_holds.cc src/txn_comparison.cc src/waiters.cc
    src/wal_loop.cc
    src/tls/auto_tls.cc src/tls/member_tls.cc src/tls/ports.cc
    src/succession.cc src/unsent_proposals.cc src/network/lease_batches.cc
    src/divergence.cc src/users_and_roles.cc
  DEPS etcdpp::base etcdpp::config etcdpp::raft etcdpp::wal etcdpp::backend etcdpp::mvcc etcdpp::exchange etcdpp::lease etcdpp::net etcdpp::gateway etcdpp::transport etcdpp::messages
  PRIVATE_DEPS etcdpp::proto OpenSSL::Crypto fmt::fmt nlohmann_json::nlohmann_json)

# The sources with known bugs, compiled once more with the bugs in them, for the simulator. Its objects replace those of the
# library, which therefore must not share an object with other sources.
set(sources_with_bugs src/apply_loop.cc src/bootstrap.cc src/primary_lessor.cc src/wal_loop.cc)
set_source_files_properties(${sources_with_bugs} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
add_library(etcdpp_server_with_bugs OBJECT EXCLUDE_FROM_ALL ${sources_with_bugs})
target_compile_definitions(etcdpp_server_with_bugs PUBLIC ETCDPP_KNOWN_BUGS)
target_include_directories(etcdpp_server_with_bugs PUBLIC src)
target_link_libraries(etcdpp_server_with_bugs PUBLIC etcdpp::server PRIVATE etcdpp_options fmt::fmt)

etcdpp_add_test(server_metrics_test
  SOURCES src/metrics/metrics_test.cc
  DEPS etcdpp::server)

# One put through a whole member, as docs/LIFE_OF_A_PUT.md tells it.
etcdpp_add_test(life_of_a_put_test
  SOURCES src/life_of_a_put_test.cc
  DEPS etcdpp::server)

etcdpp_add_test(server_test
  SOURCES
    src/archive/log_archive_test.cc
    src/http/browser_access_test.cc
    src/rpc/request_log_test.cc src/rpc/row_producer_test.cc src/rpc/snapshot_places_test.cc src/rpc/watch_response_test.cc src/rpc/status_map_test.cc src/rpc/validation_test.cc
    src/auto_compactor_test.cc src/baton_test.cc src/bootstrap_test.cc src/membership_test.cc src/primary_lessor_test.cc src/range_selector_test.cc src/read_indexer_test.cc
    src/reader_pool_test.cc src/received_snapshot_test.cc src/replay_test.cc src/request_codec_test.cc src/service_manager_test.cc src/snapshot_recovery_test.cc src/cluster_version_test.cc src/standstill_test.cc src/state_comparison_test.cc src/membership_rules_test.cc src/network/corruption_checks_test.cc src/transfer_holds_test.cc src/free_memory_test.cc src/entry_decoder_test.cc src/apply/apply_test.cc src/apply_loop_test.cc src/rpc/write_conflicts_test.cc src/long_answer_test.cc src/txn_comparison_test.cc src/rpc/local_client_test.cc
    src/network/state_watch_test.cc
    src/lone_survivor_test.cc
  DEPS etcdpp::server etcdpp::bolt etcdpp_test_support etcdpp::proto)
