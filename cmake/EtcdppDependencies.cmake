# Finds all third-party libraries, with their Debian packages. Nothing is downloaded here.

include(EtcdppLibraries)

find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(fmt REQUIRED)
etcdpp_find_protobuf(REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(CLI11 REQUIRED)
find_package(mimalloc QUIET)

# The plugin comes first, because Debian's description of gRPC fails without it, in words that name no package.
find_program(grpc_cpp_plugin grpc_cpp_plugin)
if(grpc_cpp_plugin)
  find_package(gRPC QUIET)
endif()
if(NOT gRPC_FOUND)
  message(FATAL_ERROR "etcdppctl needs gRPC for C++ and its grpc_cpp_plugin, and at least one of them was not found. "
    "Install them (Debian: libgrpc++-dev and protobuf-compiler-grpc), run scripts/setup, or add their prefix to "
    "CMAKE_PREFIX_PATH.")
endif()

etcdpp_find_lmdb(REQUIRED)
pkg_check_modules(crypt REQUIRED IMPORTED_TARGET libxcrypt)
pkg_check_modules(nghttp2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(yaml REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(zstd REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(expat REQUIRED IMPORTED_TARGET expat)

if(NOT BUILD_TESTING)
  return()
endif()

find_package(benchmark QUIET)
find_package(doctest QUIET)
if(NOT doctest_FOUND)
  message(FATAL_ERROR "The tests need doctest, which was not found. Install it (Debian: doctest-dev), or leave the tests "
    "out with -DBUILD_TESTING=OFF.")
endif()

file(WRITE "${CMAKE_BINARY_DIR}/doctest_main.cc.in" "#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN\n#include <doctest/doctest.h>\n")
configure_file("${CMAKE_BINARY_DIR}/doctest_main.cc.in" "${CMAKE_BINARY_DIR}/doctest_main.cc" COPYONLY)
add_library(etcdpp_doctest_main STATIC "${CMAKE_BINARY_DIR}/doctest_main.cc")
target_compile_options(etcdpp_doctest_main PRIVATE -Og)
target_link_libraries(etcdpp_doctest_main PUBLIC doctest::doctest)
# Without a try block around each assertion, tests compile in three quarters of the time.
target_compile_definitions(etcdpp_doctest_main PUBLIC DOCTEST_CONFIG_SUPER_FAST_ASSERTS)
