etcdpp_add_tool(put_generator SOURCES put_generator.cc tls_session.cc DEPS PkgConfig::nghttp2 OpenSSL::SSL)
etcdpp_add_tool(fdatasync_probe SOURCES fdatasync_probe.cc)
