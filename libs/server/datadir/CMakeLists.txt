etcdpp_add_library(datadir
  SOURCES
    src/bootstrap.cc src/lone_survivor.cc src/offline_takeover.cc src/snapshot_recovery.cc
    src/misplaced_data.cc src/old_etcd.cc src/takeover.cc src/v2_store.cc
    src/root_request.cc
    src/kept_promises.cc src/repair_advice.cc src/repair_steps.cc src/self_repair.cc
    src/retired_files.cc src/restored_files.cc
  DEPS etcdpp::base etcdpp::config etcdpp::raft etcdpp::wal etcdpp::bolt etcdpp::backend etcdpp::mvcc etcdpp::exchange
    etcdpp::repair etcdpp::state etcdpp::messages
  PRIVATE_DEPS fmt::fmt)

etcdpp_add_known_bugs(datadir src/bootstrap.cc)

etcdpp_add_test(datadir_test
  SOURCES
    src/lone_survivor_test.cc src/snapshot_recovery_test.cc src/v2_store_test.cc
  DEPS etcdpp::datadir etcdpp_test_support)
