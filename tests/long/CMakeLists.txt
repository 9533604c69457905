# What `scripts/test --long` runs: the name, an estimate of its minutes on two cores, and the command.
# Each fuzz target adds itself (cmake/EtcdppFuzz.cmake), and so does tests/crash.

# The suite with sanitizers. The linters would check the same files again.
etcdpp_add_long_test(asan 75 [[scripts/test --under asan -LE tidy]])
etcdpp_add_long_test(tsan 90 [[scripts/test --under tsan -LE tidy]])

# Simulations
etcdpp_add_long_test(sim 7 [[ETCDPP_SIM=$BIN/etcdpp_sim tests/sim/run 10000]])
etcdpp_add_long_test(sim_cluster 40 [[ETCDPP_SIM=$BIN/etcdpp_sim tests/sim/run 10000 1 --cluster]])
etcdpp_add_long_test(sim_large 8 [[ETCDPP_SIM=$BIN/etcdpp_sim tests/sim/run 2000 1 --cluster --large]])
etcdpp_add_long_test(sim_settings 4 [[ETCDPP_SIM=$BIN/etcdpp_sim tests/sim/run 1000 1 --different-settings]])
etcdpp_add_long_test(sim_damage 3 [[ETCDPP_SIM=$BIN/etcdpp_sim tests/sim/run 2000 1 --damage]])
etcdpp_add_long_test(sim_repairs 45 [[ETCDPP_SIM=$BIN/etcdpp_sim tests/sim/run 10000 1 --repairs]])
etcdpp_add_long_test(sim_combined 6 [[ETCDPP_SIM=$BIN/etcdpp_sim tests/sim/run 3000 1 --combined]])
etcdpp_add_long_test(sim_failover 6 [[$BIN/etcdpp_sim --failover --seeds 40]])
etcdpp_add_long_test(store_model 6 [[$BIN/etcdpp_store_model --seeds 500]])
etcdpp_add_long_test(store_schedules 3 [[$BIN/etcdpp_store_schedules --schedules 50000]])
etcdpp_add_long_test(store_crashes 5 [[$BIN/etcdpp_store_crashes --scripts 20 --seeds 200]])
etcdpp_add_long_test(store_damage 10 [[$BIN/etcdpp_store_damage --seed 2 --others 100]])
etcdpp_add_long_test(raft 3 [[$BIN/raft_nemesis --seeds 1 100000]])
etcdpp_add_long_test(raft_lost_logs 3 [[$BIN/raft_nemesis --lose-logs --seeds 1 100000]])
etcdpp_add_long_test(raft_floor_model 3 [[libs/raft/model/check 4 2 2 && libs/raft/model/check 3 3 3]])
etcdpp_add_long_test(sim_users 4 [[$BIN/etcdpp_sim --users --seeds 1000 && $BIN/etcdpp_sim --users --cluster --seeds 500]])
etcdpp_add_long_test(authcompat 3 [[AUTHCOMPAT_N=40 AUTHCOMPAT_SEED=$RANDOM ETCDPPD=$BIN/etcdppd tests/interop/run authcompat]])

# Other projects
etcdpp_add_long_test(all_through_proxy 1 [[THROUGH=grpc-proxy ETCDPPD=$BIN/etcdppd tests/interop/run interop]])
etcdpp_add_long_test(all_through_gateway 1 [[THROUGH=gateway ETCDPPD=$BIN/etcdppd tests/interop/run interop]])
etcdpp_add_long_test(real_clients 20 [[tests/clients/run --bin $BIN]])
etcdpp_add_long_test(released_programs_in_one_build 6 "tests/install/released/run ${CMAKE_CXX_COMPILER}")

# Packages and other toolchains
etcdpp_add_long_test(packages 4 [[tests/e2e/run packages --all]])
etcdpp_add_long_test(packaged_put 1 [[bench/packaged --build $BIN/..]])
etcdpp_add_long_test(optimized_server 12 [[scripts/package --allow-outdated-libraries tarball && ETCDPPD=$PWD/build/packaged/static/etcdppd tests/interop/run interop differential gateway crash cluster]])
etcdpp_add_long_test(conda 12 [[tests/toolchains/run conda]])
etcdpp_add_long_test(other_compilers 12 [[tests/toolchains/run gcc13 && tests/toolchains/run clang]])
etcdpp_add_long_test(newcomer 40 [[tests/toolchains/run newcomer apt]])
etcdpp_add_long_test(newcomer_without_sudo 15 [[tests/toolchains/run newcomer conda]])
etcdpp_add_long_test(arm64 20 [[tests/toolchains/run arm64]])
etcdpp_add_long_test(valid_packages 2 [[tests/e2e/run packages --validate]])
etcdpp_add_long_test(reproducible 15 [[tests/toolchains/reproducible]])
etcdpp_add_long_test(reproducible_arm64 15 [[tests/toolchains/reproducible --arch arm64]])

# Clusters of real processes
etcdpp_add_long_test(rolling_upgrade 12 [[tests/long/with_release 065711e tests/e2e/run rolling_upgrade]])
etcdpp_add_long_test(users_upgrade 1 [[tests/long/with_release 065711e tests/e2e/run users_upgrade]])
etcdpp_add_long_test(way_back 1 [[tests/long/with_release ce56b59d tests/e2e/run local_repairs]])
etcdpp_add_long_test(fenced_release 2 [[tests/long/with_release 9df2d3d9 tests/e2e/run known_loss]])
etcdpp_add_long_test(upgrade_from_etcd 10 [[tests/interop/run upgrade]])
etcdpp_add_long_test(faults 31 [[CLUSTER_DURATION=30m CLUSTER_TIMEOUT=40m tests/interop/run cluster]])
etcdpp_add_long_test(storms 11 [[CLUSTER_FAULT=storm CLUSTER_DURATION=10m CLUSTER_TIMEOUT=20m tests/interop/run cluster]])
etcdpp_add_long_test(machines 31 [[CLUSTER_DURATION=30m CLUSTER_TIMEOUT=40m tests/interop/run machines]])
etcdpp_add_long_test(start_verdicts 6 [[tests/e2e/run start_verdicts --rounds 20 --seed 2]])
etcdpp_add_long_test(full_disks 8 [[tests/e2e/run full_disks --all]])
etcdpp_add_long_test(full_disks_ext4 10 [[tests/e2e/run full_disks --all --file-system ext4]])
etcdpp_add_long_test(damages 45 [[DAMAGES=200 tests/interop/run damages]])
etcdpp_add_long_test(troubles 12 [[tests/troubles/generate.py $BIN --seeds 100]])
etcdpp_add_long_test(soak 31 [[tests/interop/run soak]])
etcdpp_add_long_test(migration 20 [[ETCDPPD=$BIN/etcdppd tests/interop/run migration]])
etcdpp_add_long_test(encodings 5 [[ETCDPPD=$BIN/etcdppd tests/interop/run encodings]])
etcdpp_add_long_test(access 6 [[ACCESS_CASES=20000 ACCESS_SEED=$RANDOM ETCDPPD=$BIN/etcdppd tests/interop/run access]])
etcdpp_add_long_test(certificates 10 [[CERTIFICATES_N=10000 CERTIFICATES_SEED=$RANDOM CERTIFICATES_TIMEOUT=1h ETCDPPD=$BIN/etcdppd tests/interop/run certificates]])
etcdpp_add_long_test(lock_contenders 3 [[LOCK_KILLS=30 ETCDPPD=$BIN/etcdppd GOFLAGS=-run=TestFiftyContenders tests/interop/run interop]])
etcdpp_add_long_test(lock_faults 23 [[LOCKS_SEED=$RANDOM LOCKS_ROUNDS=160 LOCKS_N=40 LOCKS_TIMEOUT=1h ETCDPPD=$BIN/etcdppd tests/interop/run locks]])
etcdpp_add_long_test(lock_faults_beside_etcd 4 [[LOCKS_SEED=$RANDOM LOCKS_ROUNDS=24 LOCKS_N=40 LOCKS_BESIDE=etcd ETCDPPD=$BIN/etcdppd tests/interop/run locks]])
etcdpp_add_long_test(users_beside_etcd 4 [[tests/e2e/run users_beside_etcd --seed $RANDOM --rounds 40 --requests 400]])

# Hostile clients and large requests
etcdpp_add_long_test(greedy_clients_tls 1 [[tests/e2e/run greedy_clients --tls]])
etcdpp_add_long_test(idle_streams_tls 1 [[tests/e2e/run idle_streams --tls]])
etcdpp_add_long_test(tls_floods 1 [[tests/e2e/run tls_floods --seconds 12]])
etcdpp_add_long_test(large_deletion 4 [[tests/e2e/run large_deletion --keys 4000000]])
etcdpp_add_long_test(many_lists 6 [[tests/e2e/run many_lists --keys 300000 --clients 100 --seconds 45 --generator $BIN/put_generator --runs 5]])
etcdpp_add_long_test(check_perf 2 [[tests/e2e/run checks --whole]])
etcdpp_add_long_test(request_forms 6 [[tests/e2e/run request_forms --seed $RANDOM --mixtures 10000 --tls-share 1]])
etcdpp_add_long_test(hostile_http_tls 1 [[tests/e2e/run hostile_http --tls]])

# Backups and recovery
etcdpp_add_long_test(random_disasters 20 [[tests/disasters/generate.py $BIN --seeds 500 --jobs 4]])
etcdpp_add_long_test(exports_and_takeovers 20 [[SNAPSHOTS=1000 TAKEOVER_REQUESTS=100000 TAKEOVER_ROUNDS=12 BOLTCOMPAT_TIMEOUT=3600s tests/interop/run boltcompat]])
etcdpp_add_long_test(interrupted_restores 5 [[tests/e2e/run snapshots --seed $RANDOM --kills 1000]])
etcdpp_add_long_test(restored_revisions 10 [[tests/e2e/run go_back --seed $RANDOM --restores 200]])
etcdpp_add_long_test(random_backups 10 [[tests/e2e/run random_backups --seed $RANDOM --timelines 8 --steps 12 --restores 300 --audit-delay 11]])
etcdpp_add_long_test(restores_through_long_outages 17 [[OUTAGE_SECONDS=310 tests/e2e/run restore_failures]])
etcdpp_add_long_test(shadow_faults_and_upgrades 8 [[tests/e2e/run shadow_faults --long]])
etcdpp_add_long_test(disaster_drill 5 [[tests/e2e/run disaster_drill]])
etcdpp_add_long_test(restore_beside_release 2 [[tests/long/with_release 9df2d3d9 tests/e2e/run restore_isolation]])
etcdpp_add_long_test(same_as_botocore 1 [[tests/e2e/run same_as_botocore --seed $RANDOM --cases 300]])
etcdpp_add_long_test(random_backups_in_garage 3 [[tests/e2e/run random_backups --garage --seed $RANDOM --steps 25 --restores 100]])

# Kubernetes
etcdpp_add_long_test(kubernetes_burnt_site 3 [[tests/kubernetes/run minio --bin $BIN && tests/kubernetes/run garage --bin $BIN]])
etcdpp_add_long_test(kubernetes_objects 3 [[KUBERNETES_N=100 KUBERNETES_SEED=$RANDOM tests/interop/run kubernetes]])
etcdpp_add_long_test(kubernetes_undelete 10 [[tests/kubernetes/run undelete --bin $BIN]])
etcdpp_add_long_test(kubernetes_kubeadm 5 [[tests/kubernetes/run kubeadm --bin $BIN]])
etcdpp_add_long_test(kubernetes_flood 3 [[tests/kubernetes/run flood --bin $BIN]])
etcdpp_add_long_test(kubernetes_ui 2 [[tests/kubernetes/run ui --bin $BIN]])

# In an emulated guest
etcdpp_add_long_test(guest_debian 30 [[tests/long/with_release ce56b59d tests/guest/run service takeover upgrade power_cuts]])
etcdpp_add_long_test(guest_kubernetes 30 [[tests/guest/run static_pod stateful_set]])
