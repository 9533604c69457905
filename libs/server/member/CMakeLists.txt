etcdpp_add_library(member
  SOURCES
    src/member.cc src/listeners.cc
    src/loops/committer.cc src/loops/proposer.cc src/loops/raft_loop.cc src/loops/read_indexer.cc
    src/loops/standstill.cc src/loops/succession.cc src/loops/transfer_holds.cc src/loops/pending_writes.cc
    src/loops/raft_policy.cc src/loops/raft_report.cc src/loops/wal_loop.cc
    src/ports/cluster.cc src/ports/key_hasher.cc src/ports/low_priority_threads.cc src/ports/storage.cc
    src/snapshot/outgoing_snapshot.cc src/snapshot/received_snapshot.cc src/snapshot/snapshot_installer.cc
    src/snapshot/snapshotter.cc
    src/tasks/auto_compactor.cc src/tasks/commit_watch.cc src/tasks/primary_lessor.cc src/tasks/proposal_timeouts.cc
    src/tasks/publisher.cc src/tasks/version_monitor.cc
    src/disk/space_reclaimer.cc src/disk/disk_monitor.cc src/loops/deletion_detector.cc
    src/loops/contradiction.cc
    src/tasks/promise_keeper.cc src/loops/backlog.cc
    src/ports/read_scheduler.cc src/ports/reader_pool.cc src/ports/row_loader.cc src/tasks/quota_compactor.cc
    src/tasks/quota_keeper.cc
    src/loops/admission.cc src/loops/admission_window.cc src/loops/write_queue.cc
  DEPS etcdpp::base etcdpp::config etcdpp::raft etcdpp::proto etcdpp::wal etcdpp::bolt etcdpp::backend etcdpp::mvcc
    etcdpp::exchange etcdpp::lease etcdpp::query etcdpp::state etcdpp::datadir etcdpp::repair etcdpp::messages
  PRIVATE_DEPS fmt::fmt)

etcdpp_add_known_bugs(member src/loops/pending_writes.cc src/loops/wal_loop.cc src/tasks/primary_lessor.cc)

# One put through a whole member, as docs/LIFE_OF_A_PUT.md tells it.
etcdpp_add_test(life_of_a_put_test
  SOURCES src/life_of_a_put_test.cc
  DEPS etcdpp::member)

etcdpp_add_test(member_test
  SOURCES
    src/bootstrap_test.cc
    src/loops/read_indexer_test.cc src/loops/standstill_test.cc src/loops/transfer_holds_test.cc src/loops/wal_loop_test.cc
    src/ports/reader_pool_test.cc
    src/snapshot/received_snapshot_test.cc src/snapshot/snapshotter_test.cc
    src/tasks/auto_compactor_test.cc src/tasks/primary_lessor_test.cc src/tasks/tasks_test.cc
    src/disk/disk_monitor_test.cc src/disk/full_wal_test.cc src/loops/deletion_detector_test.cc
    src/loops/contradiction_test.cc src/loops/raft_policy_test.cc
    src/ports/read_scheduler_test.cc
    src/loops/admission_test.cc src/loops/fair_queue_test.cc src/loops/write_queue_test.cc
    src/loops/pending_writes_test.cc src/tasks/quota_compactor_test.cc
  DEPS etcdpp::member etcdpp_test_support)
