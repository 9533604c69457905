etcdpp_add_library(bolt
  SOURCES
    src/cursor.cc src/earlier_commits.cc src/errc.cc src/file_writer.cc src/format.cc src/free_list.cc src/page.cc src/page_builder.cc src/page_file.cc src/reader.cc
    src/salvage.cc src/sha256.cc src/trailer.cc src/tree_builder.cc src/verify.cc src/writer.cc
  DEPS etcdpp::base
  PRIVATE_DEPS OpenSSL::Crypto)

etcdpp_add_test(bolt_test
  SOURCES src/reader_test.cc src/writer_test.cc
  DEPS etcdpp::bolt etcdpp_test_support)
