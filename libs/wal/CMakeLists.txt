etcdpp_add_library(wal
  SOURCES
    src/archive.cc src/errc.cc src/find_start.cc src/layout.cc src/log_reader.cc src/member_record.cc src/page_writer.cc src/preallocator.cc src/record.cc src/record_data.cc
    src/replay.cc src/seal.cc src/snapshot_file.cc src/store_document.cc src/unbegun_segment.cc src/wal.cc src/wal_create.cc src/wal_maintenance.cc src/wal_open.cc src/wal_room.cc src/live_verification.cc
    src/interpreter.cc src/remains.cc src/segment_stream.cc
  DEPS etcdpp::base etcdpp::raft
  PRIVATE_DEPS etcdpp::proto)
etcdpp_add_known_bugs(wal src/log_reader.cc src/seal.cc src/wal.cc)
target_link_libraries(etcdpp_wal_with_bugs PRIVATE etcdpp::proto)
target_include_directories(etcdpp_wal_with_bugs INTERFACE src)

etcdpp_add_test(wal_test
  SOURCES src/archive_test.cc src/samples_test.cc src/seal_test.cc src/snapshot_file_test.cc src/wal_crash_test.cc src/wal_test.cc src/find_start_test.cc
    src/interpreter_test.cc
  DEPS etcdpp::wal etcdpp::proto etcdpp_test_support nlohmann_json::nlohmann_json)
etcdpp_compile_alone(src/wal_crash_test.cc)
