# The generated messages and the gRPC stubs are separate libraries, so that the log does not link gRPC.
set(schemas
  mvccpb/kv.proto authpb/auth.proto versionpb/version.proto membershippb/membership.proto
  raftpb/raft.proto walpb/record.proto snappb/snap.proto leasepb/lease.proto
  etcdserverpb/rpc.proto etcdserverpb/raft_internal.proto etcdserverpb/etcdserver.proto
  v3lockpb/v3lock.proto v3electionpb/v3election.proto
  healthpb/health.proto usagepb/usage.proto)
set(schema_root "${PROJECT_SOURCE_DIR}/proto")
set(out "${CMAKE_CURRENT_BINARY_DIR}/gen")
file(MAKE_DIRECTORY "${out}")

set(message_sources)
foreach(schema IN LISTS schemas)
  string(REGEX REPLACE "\\.proto$" ".pb" stem "${schema}")
  add_custom_command(
    OUTPUT "${out}/${stem}.cc" "${out}/${stem}.h"
    COMMAND protobuf::protoc --cpp_out=${out} -I ${schema_root} ${schema}
    DEPENDS "${schema_root}/${schema}"
    WORKING_DIRECTORY "${schema_root}" VERBATIM)
  list(APPEND message_sources "${out}/${stem}.cc" "${out}/${stem}.h")
endforeach()

add_library(etcdpp_messages STATIC ${message_sources})
add_library(etcdpp::messages ALIAS etcdpp_messages)
target_include_directories(etcdpp_messages SYSTEM PUBLIC "$<BUILD_INTERFACE:${out}>")
target_link_libraries(etcdpp_messages PUBLIC protobuf::libprotobuf)

set(stub_sources)
foreach(schema etcdserverpb/rpc.proto v3lockpb/v3lock.proto v3electionpb/v3election.proto)
  string(REGEX REPLACE "\\.proto$" ".grpc.pb" stem "${schema}")
  add_custom_command(
    OUTPUT "${out}/${stem}.cc" "${out}/${stem}.h"
    COMMAND protobuf::protoc --grpc_out=${out} --plugin=protoc-gen-grpc=${grpc_cpp_plugin} -I ${schema_root} ${schema}
    DEPENDS "${schema_root}/${schema}"
    WORKING_DIRECTORY "${schema_root}" VERBATIM)
  list(APPEND stub_sources "${out}/${stem}.cc" "${out}/${stem}.h")
endforeach()
add_library(etcdpp_stubs STATIC EXCLUDE_FROM_ALL ${stub_sources})
add_library(etcdpp::stubs ALIAS etcdpp_stubs)
target_link_libraries(etcdpp_stubs PUBLIC etcdpp::messages gRPC::grpc++)
etcdpp_optimize_less(etcdpp_stubs)

# The codec for raft's structs is written by hand. Its headers need no generated class.
etcdpp_add_library(proto
  SOURCES src/foreign_message.cc src/raft_codec.cc src/wire.cc src/lock_queue.cc src/canonical_encoding.cc src/v2_request.cc
  DEPS etcdpp::raft etcdpp::messages)

etcdpp_add_test(proto_test
  SOURCES src/foreign_message_test.cc src/raft_codec_test.cc src/descriptor_test.cc src/canonical_encoding_test.cc src/v2_request_test.cc
  DEPS etcdpp::proto etcdpp_test_support)
