etcdpp_add_library(objects
  SOURCES
    src/directory_store.cc src/errc.cc src/store.cc
    src/s3/addresses.cc src/s3/answers.cc src/s3/bucket_store.cc src/s3/client.cc src/s3/credentials.cc src/s3/http.cc
    src/s3/profile.cc src/s3/settings.cc src/s3/signature.cc src/s3/upload.cc src/s3/xml.cc
    src/s3/credential_json.cc src/s3/credential_plan.cc src/s3/credential_process.cc src/s3/metadata.cc src/s3/proxy.cc
    src/s3/router.cc src/s3/sts.cc src/s3/text.cc src/s3/availability.cc
  DEPS etcdpp::base etcdpp::packing
  PRIVATE_DEPS etcdpp::net OpenSSL::Crypto PkgConfig::expat nlohmann_json::nlohmann_json)

if(NOT BUILD_TESTING)
  return()
endif()

etcdpp_add_test(objects_test SOURCES src/store_test.cc src/s3/s3_test.cc DEPS etcdpp::objects etcdpp::net)
# tests/e2e/buckets/both_stores.py starts it beside a real MinIO.
set_target_properties(objects_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")

# tests/e2e/buckets/same_as_botocore.py runs it.
etcdpp_add_tool(s3_dry_run SOURCES src/s3/dry_run.cc DEPS etcdpp::objects etcdpp::net)
