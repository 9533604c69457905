etcdpp_add_library(proxy
  SOURCES
    src/forwarding.cc
    src/key_namespace.cc
    src/member_list.cc
    src/pages.cc
    src/proxy.cc
    src/registration.cc
    src/upstream.cc
    src/client_stream.cc
    src/event_batch.cc
    src/shared_watches.cc
    src/upstream_stream.cc
    src/upstream_stream_progress.cc
    src/whole_revisions.cc
  DEPS etcdpp::base etcdpp::net
  PRIVATE_DEPS etcdpp::proto etcdpp::messages nlohmann_json::nlohmann_json)

etcdpp_add_test(proxy_test
  SOURCES src/key_namespace_test.cc src/upstream_stream_test.cc
  DEPS etcdpp::proxy etcdpp::proto etcdpp::messages)
