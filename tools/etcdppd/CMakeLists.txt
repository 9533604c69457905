etcdpp_add_packaged_tool(etcdppd
  SOURCES main.cc addresses.cc gateway_subcommand.cc grpc_proxy_settings.cc grpc_proxy_subcommand.cc subcommand.cc restart.cc
  DEPS etcdpp::server etcdpp::backend etcdpp::config etcdpp::proto etcdpp::api etcdpp::member_tls etcdpp::metrics
       etcdpp::datadir etcdpp::net etcdpp::proxy etcdpp::relay etcdpp_release)

# The thread that answers a request is not the one that allocated its memory. glibc's malloc takes a third of a put's
# time for that. Sanitizers have their own allocators.
if(mimalloc_FOUND AND NOT ETCDPP_SANITIZE)
  target_link_libraries(etcdppd PRIVATE mimalloc)
endif()

if(ETCDPP_FAILPOINTS)
  target_sources(etcdppd_objects PRIVATE failpoint_port.cc)
endif()

if(NOT BUILD_TESTING)
  return()
endif()

etcdpp_add_test(failpoint_port_test SOURCES failpoint_port.cc failpoint_port_test.cc DEPS etcdpp::base etcdpp::net)
target_compile_definitions(failpoint_port_test PRIVATE ETCDPP_FAILPOINTS=1)
