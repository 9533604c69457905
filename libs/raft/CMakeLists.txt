etcdpp_add_library(raft
  SOURCES
    src/conf_change_codec.cc
    src/conf_changer.cc
    src/describe.cc
    src/election.cc
    src/errc.cc
    src/follower.cc
    src/invariants.cc
    src/leader.cc
    src/membership.cc
    src/memory_storage.cc
    src/node.cc
    src/progress.cc
    src/quorum.cc
    src/raft.cc
    src/raft_log.cc
    src/raw_node.cc
    src/read_index.cc
    src/read_only.cc
    src/replication.cc
    src/snapshot.cc
    src/step.cc
    src/tracker.cc
    src/types.cc
    src/unstable.cc
    src/floor.cc
  DEPS etcdpp::base
  PRIVATE_DEPS fmt::fmt)

if(NOT BUILD_TESTING)
  return()
endif()

etcdpp_add_test(raft_test
  SOURCES src/conf_change_test.cc src/hostile_test.cc src/node_test.cc src/quorum_test.cc src/raft_log_test.cc src/raw_node_test.cc src/shortcuts_test.cc src/snapshot_test.cc src/floor_test.cc src/slow_votes_test.cc
  DEPS etcdpp::raft fmt::fmt)

etcdpp_add_tool(raft_transcript
  SOURCES
    transcript/cluster.cc
    transcript/confchange_script.cc
    transcript/interaction_script.cc
    transcript/main.cc
    transcript/quorum_script.cc
    transcript/transcript.cc
    transcript/verdict.cc
  DEPS etcdpp::raft fmt::fmt)
target_include_directories(raft_transcript PRIVATE src)
etcdpp_compile_alone(transcript/quorum_script.cc)
file(GLOB_RECURSE transcripts RELATIVE "${CMAKE_SOURCE_DIR}" CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/transcripts/*.txt")
add_test(NAME raft_transcripts COMMAND raft_transcript ${transcripts} WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
add_test(NAME raft_transcripts_given
  COMMAND sh -c "test -d ../shared/testdata/raft || { echo 'SKIPPED: ../shared/testdata/raft (transcripts of etcd-raft) is not here'; exit 77; }; exec '$<TARGET_FILE:raft_transcript>' ../shared/testdata/raft/*/*.txt"
  WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
set_tests_properties(raft_transcripts raft_transcripts_given PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 600 LABELS "basic;quick")
add_dependencies(etcdpp_quick raft_transcript)
etcdpp_add_test(raft_transcript_test
  SOURCES transcript/transcript.cc transcript/transcript_test.cc transcript/verdict.cc
  DEPS etcdpp::raft)

etcdpp_add_tool(raft_nemesis SOURCES nemesis/disk.cc nemesis/main.cc nemesis/nemesis.cc DEPS etcdpp::raft fmt::fmt)
target_include_directories(raft_nemesis PRIVATE src)
add_test(NAME raft_nemesis COMMAND raft_nemesis --seeds 1 1000)
add_test(NAME raft_nemesis_lost_logs COMMAND raft_nemesis --lose-logs --seeds 1 500)
set_tests_properties(raft_nemesis raft_nemesis_lost_logs PROPERTIES TIMEOUT 300)

add_test(NAME raft_floor_model COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/model/check")
set_tests_properties(raft_floor_model PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 600)

# The same sources, with known bugs compiled in, to show that the nemesis and the simulator find them.
get_target_property(raft_sources etcdpp_raft SOURCES)
add_library(etcdpp_raft_with_bugs OBJECT EXCLUDE_FROM_ALL ${raft_sources})
target_compile_definitions(etcdpp_raft_with_bugs PUBLIC ETCDPP_RAFT_CLASSIC_BUGS)
target_include_directories(etcdpp_raft_with_bugs PUBLIC include src)
target_link_libraries(etcdpp_raft_with_bugs PUBLIC etcdpp::base PRIVATE etcdpp_options fmt::fmt)
set_target_properties(etcdpp_raft_with_bugs PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${ETCDPP_BATCH_SIZE})
etcdpp_add_test(raft_classic_bugs_test
  SOURCES nemesis/classic_bugs_test.cc nemesis/disk.cc nemesis/nemesis.cc
  DEPS etcdpp_raft_with_bugs fmt::fmt)
target_include_directories(raft_classic_bugs_test PRIVATE nemesis)
