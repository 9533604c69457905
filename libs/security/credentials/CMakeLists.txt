etcdpp_add_library(credentials
  SOURCES
    src/errc.cc src/jwt.cc src/kernel_random.cc src/login_cache.cc src/passwords.cc src/signature.cc src/simple_tokens.cc
    src/slow_work.cc src/token_options.cc
  DEPS etcdpp::base
  PRIVATE_DEPS etcdpp::config etcdpp::keys OpenSSL::Crypto PkgConfig::crypt nlohmann_json::nlohmann_json)

etcdpp_add_test(credentials_test
  SOURCES src/jwt_test.cc src/passwords_test.cc src/simple_tokens_test.cc src/slow_work_test.cc src/token_options_test.cc
  DEPS etcdpp::credentials OpenSSL::Crypto)
