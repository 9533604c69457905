etcdpp_add_library(mvcc
  SOURCES
    src/compaction.cc src/compaction_hashes.cc src/errc.cc src/event_log.cc src/hash_kv.cc src/history_reader.cc src/index_compaction.cc src/index_memory.cc src/index_merge.cc src/index_node.cc
    src/index_root.cc src/key_index.cc src/key_value.cc src/pins.cc src/range_cursor.cc src/range_reader.cc src/restoration.cc
    src/restore_batch.cc src/revision.cc src/revision_events.cc src/store.cc src/tree_index.cc src/view.cc
    src/watch_draft.cc src/watch_hub.cc src/watcher_set.cc src/write_txn.cc
  DEPS etcdpp::base etcdpp::backend)

etcdpp_add_test(mvcc_test
  SOURCES src/hash_kv_test.cc src/key_value_test.cc src/pins_test.cc src/readers_test.cc src/replacement_test.cc src/restoration_test.cc src/store_test.cc src/tree_index_test.cc
  DEPS etcdpp::mvcc)

etcdpp_add_test(watch_test
  SOURCES src/event_log_test.cc src/history_reader_test.cc src/watch_hub_test.cc src/watcher_set_test.cc
  DEPS etcdpp::mvcc)
