etcdpp_add_library(gateway
  SOURCES
    src/call_headers.cc
    src/gateway.cc
    src/gateway_call.cc
    src/json_decoder.cc
    src/json_encoder.cc
    src/json_response.cc
    src/json_sequence.cc
    src/json_text.cc
    src/json_tokens.cc
    src/long_bodies.cc
    src/routes.cc
    src/status_json.cc
    src/stream_requests.cc
    src/websocket.cc
    src/websocket_frames.cc
    src/websocket_handshake.cc
  DEPS etcdpp::base etcdpp::net
  PRIVATE_DEPS etcdpp::proto etcdpp::messages OpenSSL::Crypto)

etcdpp_add_test(gateway_test
  SOURCES
    src/gateway_test.cc
    src/json_decoder_test.cc
    src/json_encoder_test.cc
    src/json_sequence_test.cc
    src/websocket_handshake_test.cc
  DEPS etcdpp::gateway etcdpp::proto etcdpp::messages)
