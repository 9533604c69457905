etcdpp_add_library(config
  SOURCES src/config.cc src/config_file.cc src/duration.cc src/errc.cc src/feature_gates.cc src/flag_table.cc src/flags.cc src/secrets.cc
          src/go_syntax.cc src/help.cc src/identity.cc src/initial_cluster.cc src/journal.cc src/log_settings.cc src/supported.cc src/url.cc src/validate.cc
          src/zap_logger.cc src/yaml_document.cc src/yaml_scalar.cc src/log_rotation.cc src/old_flags.cc src/rotating_file.cc src/posix_flags.cc
          src/etcd_service.cc src/idle_settings.cc src/source_address.cc src/renamed_file.cc src/write_advice.cc
          src/restored_cluster_id.cc src/typed_path.cc src/typed_time.cc
  DEPS etcdpp::base
  PRIVATE_DEPS OpenSSL::Crypto PkgConfig::yaml ZLIB::ZLIB nlohmann_json::nlohmann_json)
etcdpp_compile_alone(src/help.cc)

etcdpp_add_test(config_test
  SOURCES src/config_test.cc src/flags_test.cc src/zap_logger_test.cc src/old_flags_test.cc src/rotating_file_test.cc
          src/etcd_service_test.cc src/idle_settings_test.cc src/source_address_test.cc src/typed_time_test.cc
  DEPS etcdpp::config ZLIB::ZLIB)
