# types.txt describes the objects of Kubernetes. It becomes a part of the library.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/src/types.txt")
file(READ src/types.txt types)
configure_file(src/types_text.cc.in "${CMAKE_CURRENT_BINARY_DIR}/types_text.cc" @ONLY)

etcdpp_add_library(kubernetes
  SOURCES
    src/changes.cc src/document.cc src/json_reader.cc src/key_order.cc src/object_decoder.cc src/scalar_style.cc src/special_messages.cc
    src/types.cc src/value.cc src/yaml.cc "${CMAKE_CURRENT_BINARY_DIR}/types_text.cc" src/layout.cc
  DEPS etcdpp::base
  PRIVATE_DEPS etcdpp::proto $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)

etcdpp_add_test(kubernetes_test
  SOURCES src/changes_test.cc src/value_test.cc src/yaml_test.cc
  DEPS etcdpp::kubernetes etcdpp::proto etcdpp_test_support)
