etcdpp_add_library(keys
  SOURCES src/der.cc src/keys.cc src/pem.cc
  DEPS etcdpp::base
  PRIVATE_DEPS OpenSSL::Crypto)

etcdpp_add_test(keys_test
  SOURCES src/der_test.cc src/keys_test.cc src/pem_test.cc
  DEPS etcdpp::keys OpenSSL::Crypto)
