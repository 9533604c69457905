# Before version 1.57, nghttp2 has no limit of resets, unless the distribution has added it, as Debian 12 has. Before
# version 1.48, it always needs the tree of priorities.
include(CheckSymbolExists)
get_target_property(nghttp2_includes PkgConfig::nghttp2 INTERFACE_INCLUDE_DIRECTORIES)
if(nghttp2_includes)
  set(CMAKE_REQUIRED_INCLUDES ${nghttp2_includes})
endif()
set(CMAKE_REQUIRED_LIBRARIES ${nghttp2_LINK_LIBRARIES})
check_symbol_exists(nghttp2_option_set_stream_reset_rate_limit "nghttp2/nghttp2.h" ETCDPP_HAVE_NGHTTP2_RESET_RATE)
check_symbol_exists(nghttp2_option_set_glitch_rate_limit "nghttp2/nghttp2.h" ETCDPP_HAVE_NGHTTP2_GLITCH_RATE)
check_symbol_exists(NGHTTP2_EXTPRI_DEFAULT_URGENCY "nghttp2/nghttp2.h" ETCDPP_HAVE_NGHTTP2_EXTPRI_DECLARED)
unset(CMAKE_REQUIRED_INCLUDES)
unset(CMAKE_REQUIRED_LIBRARIES)

# Every gRPC call passes the first eight files. The release preset compiles them as one, so that calls between them are
# cheap.
etcdpp_add_library(net
  SOURCES
    src/listener/connection.cc
    src/http2/grpc_server.cc
    src/http2/http2_call.cc
    src/http2/http2_receive.cc
    src/http2/http2_session.cc
    src/loop/io_thread.cc
    src/loop/loop_seat.cc
    src/listener/thread_state.cc

    src/errc.cc
    src/basics/byte_stream.cc
    src/loop/block_pool.cc
    src/loop/timer_wheel.cc
    src/certificates/certificate.cc
    src/certificates/host_names.cc
    src/certificates/reverse_lookup.cc
    src/certificates/self_signed.cc
    src/certificates/system_roots.cc
    src/certificates/tls_files.cc
    src/certificates/verifier.cc
    src/tls/credential_files.cc
    src/tls/credentials.cc
    src/tls/diagnosis.cc
    src/tls/handshake.cc
    src/tls/handshake_pool.cc
    src/tls/tls.cc
    src/tls/tls_context.cc
    src/tls/tls_failure.cc
    src/tls/tls_stream.cc
    src/dial/check_servers.cc
    src/dial/dial.cc
    src/dial/host_lookups.cc
    src/dial/knock.cc
    src/dial/outgoing_handshake.cc
    src/dial/service_records.cc
    src/http1/client_connection.cc
    src/http1/exchange.cc
    src/http1/http1.cc
    src/http1/http1_body.cc
    src/http1/http1_head.cc
    src/http1/http1_parser.cc
    src/http1/http1_response_parser.cc
    src/http1/http1_session.cc
    src/http1/http_client.cc
    src/http1/server_url.cc
    src/http2/flood_limits.cc
    src/http2/grpc_call.cc
    src/http2/grpc_client.cc
    src/http2/grpc_link.cc
    src/http2/gzip.cc
    src/http2/http2_request.cc
    src/http2/http2_request_table.cc
    src/http2/outgoing_call.cc
    src/http2/status.cc
    src/listener/address_check.cc
    src/listener/incoming_handshakes.cc
    src/listener/listen_url.cc
    src/listener/listener.cc
    src/listener/relay_session.cc
    src/certificates/extensions.cc
    src/certificates/fields.cc
    src/certificates/file_reading.cc
    src/certificates/name_constraints.cc
    src/certificates/name_syntax.cc
    src/certificates/policies.cc
    src/http1/clean_path.cc
    src/http2/header_check.cc
    src/loop/guard.cc
    src/dial/host_addresses.cc
    src/dial/connect_fault.cc
    src/tls/own_certificate.cc
    src/library_versions.cc
    src/http1/proxy_tunnel.cc
  DEPS etcdpp::base
  PRIVATE_DEPS etcdpp::keys PkgConfig::nghttp2 OpenSSL::SSL OpenSSL::Crypto ZLIB::ZLIB resolv)
if(ETCDPP_HAVE_NGHTTP2_RESET_RATE)
  target_compile_definitions(etcdpp_net PRIVATE ETCDPP_NGHTTP2_RESET_RATE=1)
endif()

if(ETCDPP_HAVE_NGHTTP2_GLITCH_RATE)
  target_compile_definitions(etcdpp_net PRIVATE ETCDPP_NGHTTP2_GLITCH_RATE=1)
endif()

if(ETCDPP_HAVE_NGHTTP2_EXTPRI_DECLARED)
  target_compile_definitions(etcdpp_net PRIVATE ETCDPP_NGHTTP2_EXTPRI=1)
endif()

etcdpp_add_test(net_test
  SOURCES
    src/loop/block_pool_test.cc
    src/http2/grpc_wire_test.cc
    src/hostile_test.cc
    src/http1/http1_test.cc
    src/http2/http2_request_test.cc
    src/http1/http_client_test.cc
    src/http1/http_upload_test.cc
    src/loop/loop_seat_test.cc
    src/net_unit_test.cc
    src/session_fuzz_test.cc
    src/test_client.cc
    src/loop/timer_wheel_test.cc
    src/http1/clean_path_test.cc
    src/http2/guards_test.cc
    src/listener/listener_test.cc
  DEPS etcdpp::net PkgConfig::nghttp2)

etcdpp_add_test(net_tls_test
  SOURCES
    src/test_client.cc src/tls/tls_stream_test.cc src/tls/tls_test.cc src/certificates/verifier_test.cc
    src/certificates/tls_files_test.cc
  DEPS etcdpp::net etcdpp::keys etcdpp_test_support OpenSSL::SSL OpenSSL::Crypto PkgConfig::nghttp2)

etcdpp_add_test(net_client_test SOURCES src/http2/grpc_client_test.cc DEPS etcdpp::net)

if(BUILD_TESTING)
  etcdpp_add_test(net_grpcpp_test
    SOURCES src/http2/grpcpp_test.cc src/test_client.cc
    DEPS etcdpp::net etcdpp::stubs PkgConfig::nghttp2)
  if(ETCDPP_SANITIZE MATCHES "thread")
    target_sources(net_grpcpp_test PRIVATE "${CMAKE_SOURCE_DIR}/tests/support/grpc_under_tsan.cc")
  endif()
endif()
