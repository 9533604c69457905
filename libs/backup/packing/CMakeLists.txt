etcdpp_add_library(packing
  SOURCES src/age_header.cc src/age_keys.cc src/age_stream.cc src/bech32.cc src/ciphers.cc src/errc.cc src/packing.cc
    src/zstd_stream.cc
  DEPS etcdpp::base
  PRIVATE_DEPS OpenSSL::Crypto PkgConfig::zstd)

etcdpp_add_test(packing_test SOURCES src/packing_test.cc DEPS etcdpp::packing)
