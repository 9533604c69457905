#include <thread>

#include <etcdpp/base/processors.h>
#include <etcdpp/config/config.h>
#include <etcdpp/config/secrets.h>
#include <etcdpp/config/source_address.h>

namespace etcdpp::config {

void log_settings(const Config& c, bool initialized, base::Logger& logger, std::string_view release) {
  const auto text = [](base::Duration d) { return go_duration(d); };
  const auto retention = c.parsed_auto_compaction_retention();
  const base::Duration kept = retention ? *retention : base::Duration{};
  // The fields and their order are those of etcd, without the fields about Go.
  logger.info("starting an etcd server",
              {{"etcd-version", kEtcdVersion},
               {"git-sha", "etcdpp-" + std::string(release)},
               {"max-cpu-set", base::usable_processors()},
               {"max-cpu-available", std::thread::hardware_concurrency()},
               {"member-initialized", initialized},
               {"name", c.name},
               {"data-dir", c.effective_data_dir()},
               {"wal-dir", c.wal_dir},
               {"wal-dir-dedicated", c.wal_dir},
               {"member-dir", c.member_dir()},
               {"force-new-cluster", c.force_new_cluster},
               {"heartbeat-interval", text(c.heartbeat_interval)},
               {"election-timeout", text(c.election_timeout)},
               {"initial-election-tick-advance", c.initial_election_tick_advance},
               {"snapshot-count", c.snapshot_count},
               {"max-wals", c.max_wals},
               {"max-snapshots", c.max_snapshots},
               {"snapshot-catchup-entries", c.snapshot_catchup_entries},
               {"initial-advertise-peer-urls", url_texts(c.initial_advertise_peer_urls)},
               {"listen-peer-urls", url_texts(c.listen_peer_urls)},
               {"advertise-client-urls", url_texts(c.advertise_client_urls)},
               {"listen-client-urls", url_texts(c.listen_client_urls)},
               {"listen-metrics-urls", url_texts(c.listen_metrics_urls)},
               {"local-address", peer_source_address(c)},
               {"cors", c.cors},
               {"host-whitelist", c.host_whitelist},
               {"initial-cluster", c.effective_initial_cluster()},
               {"initial-cluster-state", c.initial_cluster_state},
               {"initial-cluster-token", c.initial_cluster_token},
               {"quota-backend-bytes", c.effective_quota_bytes()},
               {"max-request-bytes", c.max_request_bytes},
               {"max-concurrent-streams", c.max_concurrent_streams},
               {"pre-vote", c.pre_vote},
               {"feature-gates", c.feature_gates_text},
               {"corrupt-check-time-interval", text(c.corrupt_check_time)},
               {"compact-check-time-interval", text(c.compact_hash_check_time)},
               {"auto-compaction-mode", c.auto_compaction_mode},
               {"auto-compaction-retention", text(kept)},
               {"auto-compaction-interval", text(kept)},
               {"discovery-token", c.discovery.token},
               {"discovery-endpoints", c.discovery.endpoints},
               {"discovery-dial-timeout", text(c.discovery.dial_timeout)},
               {"discovery-request-timeout", text(c.discovery.request_timeout)},
               {"discovery-keepalive-time", text(c.discovery.keepalive_time)},
               {"discovery-keepalive-timeout", text(c.discovery.keepalive_timeout)},
               {"discovery-insecure-transport", c.discovery.insecure_transport},
               {"discovery-insecure-skip-tls-verify", c.discovery.insecure_skip_tls_verify},
               {"discovery-cert", c.discovery.cert},
               {"discovery-key", c.discovery.key},
               {"discovery-cacert", c.discovery.cacert},
               {"discovery-user", without_password("discovery-user", c.discovery.user)},
               {"downgrade-check-interval", text(c.downgrade_check_time)},
               {"max-learners", c.max_learners},
               {"v2-deprecation", c.v2_deprecation}});
}

}  // namespace etcdpp::config
