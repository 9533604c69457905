etcdpp_add_library(transport
  SOURCES
    src/append_stream.cc src/directory.cc src/end_of_process.cc src/errc.cc src/introduction.cc src/message_stream.cc src/peer.cc src/peer_link.cc src/peer_server.cc
    src/pipeline.cc src/prober.cc src/snapshot_receiver.cc src/snapshot_sender.cc src/stream_reader.cc src/stream_writer.cc src/transport.cc
    src/end_evidence.cc src/obstacle.cc
  DEPS etcdpp::base etcdpp::raft etcdpp::net
  PRIVATE_DEPS etcdpp::proto)

if(NOT BUILD_TESTING)
  return()
endif()

etcdpp_add_test(transport_test
  SOURCES src/codec_test.cc src/introduction_test.cc src/prober_test.cc src/odd_peer_test.cc src/peer_server_test.cc src/transport_test.cc src/end_of_process_test.cc
    src/tls_test.cc
  DEPS etcdpp::transport etcdpp::proto etcdpp_test_support OpenSSL::Crypto)

# A real etcd of version 3.7.5, which `tests/interop/run` has built.
etcdpp_add_test(transport_etcd_test
  SOURCES src/etcd_peer_test.cc
  DEPS etcdpp::transport etcdpp::proto etcdpp_test_support)
set_property(TEST transport_etcd_test PROPERTY LABELS quick interop)
set_property(TEST transport_etcd_test APPEND PROPERTY ENVIRONMENT "ETCD=${CMAKE_BINARY_DIR}/interop/etcd")
etcdpp_tests_use_etcd(transport_etcd_test)
