etcdpp_add_library(peering
  SOURCES
    src/archive/timelines.cc src/client/peer_client.cc src/client/running_cluster.cc src/divergence/corruption_checks.cc
    src/divergence/initial_check.cc src/divergence/key_dispute.cc src/divergence/state_comparison.cc src/divergence/state_watch.cc
    src/guards/origin_guard.cc src/guards/restore_guard.cc src/guards/rollback_guard.cc src/join/discovery_dns.cc
    src/join/discovery_registry.cc src/join/joining.cc src/join/new_id.cc src/membership/member_changes.cc src/membership/replacements.cc
    src/network/disk_space_report.cc src/network/lease_batches.cc src/network/peer_endpoints.cc src/network/peer_metrics.cc
    src/network/peer_network.cc src/network/snapshot_transfers.cc src/network/version_endpoint.cc src/repair/corrupt_keys.cc
    src/repair/donor_search.cc src/repair/peer_health.cc src/repair/pending_repair.cc src/repair/quota_waiver.cc
    src/repair/repair_monitor.cc src/repair/repair_rules.cc src/shadow/comparison.cc src/shadow/message_filter.cc src/shadow/shadow.cc
  DEPS etcdpp::base etcdpp::config etcdpp::raft etcdpp::mvcc etcdpp::lease etcdpp::net etcdpp::transport
    etcdpp::metrics etcdpp::state etcdpp::repair etcdpp::datadir etcdpp::member etcdpp::member_tls etcdpp::messages
  PRIVATE_DEPS etcdpp::archive etcdpp::scrub fmt::fmt nlohmann_json::nlohmann_json)

etcdpp_add_test(peering_test
  SOURCES
    src/divergence/corruption_checks_test.cc src/divergence/key_dispute_test.cc src/divergence/state_comparison_test.cc
    src/divergence/state_watch_test.cc src/guards/message_filters_test.cc src/guards/origin_guard_test.cc src/repair/repair_rules_test.cc
    src/shadow/comparison_test.cc src/shadow/message_filter_test.cc
  DEPS etcdpp::peering)
