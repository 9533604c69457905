etcdpp_add_library(peering
  SOURCES
    src/corruption_checks.cc src/initial_check.cc src/lease_batches.cc src/member_changes.cc src/peer_client.cc
    src/peer_endpoints.cc src/peer_metrics.cc src/peer_network.cc src/snapshot_transfers.cc src/state_comparison.cc
    src/origin_guard.cc src/state_watch.cc src/version_endpoint.cc
    src/join/discovery_dns.cc src/join/discovery_registry.cc src/join/joining.cc
    src/disk_space_report.cc
    src/repair_monitor.cc src/donor_search.cc
    src/join/new_id.cc src/running_cluster.cc src/replacements.cc src/rollback_guard.cc src/timelines.cc
    src/restore_guard.cc
    src/peer_health.cc src/pending_repair.cc src/repair_rules.cc
    src/corrupt_keys.cc src/key_dispute.cc src/quota_waiver.cc
    src/shadow/comparison.cc src/shadow/message_filter.cc src/shadow/shadow.cc
  DEPS etcdpp::base etcdpp::config etcdpp::raft etcdpp::mvcc etcdpp::lease etcdpp::net etcdpp::transport
    etcdpp::metrics etcdpp::state etcdpp::repair etcdpp::datadir etcdpp::member etcdpp::member_tls etcdpp::messages
  PRIVATE_DEPS etcdpp::archive etcdpp::scrub OpenSSL::Crypto fmt::fmt nlohmann_json::nlohmann_json)

etcdpp_add_test(peering_test
  SOURCES
    src/corruption_checks_test.cc src/origin_guard_test.cc src/state_comparison_test.cc src/state_watch_test.cc
    src/message_filters_test.cc
    src/repair_rules_test.cc src/shadow/comparison_test.cc src/shadow/message_filter_test.cc src/key_dispute_test.cc
  DEPS etcdpp::peering)
