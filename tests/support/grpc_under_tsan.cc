// Defaults of ThreadSanitizer for programs that use gRPC's C++ library. The library of the distribution is not
// instrumented, so ThreadSanitizer does not see its locks, and would report false races. The code of etcdpp in the same
// program is still checked. The server does not use this library.

extern "C" [[gnu::weak]] __attribute__((visibility("default"))) const char* __tsan_default_options() { return "ignore_noninstrumented_modules=1"; }
extern "C" [[gnu::weak]] __attribute__((visibility("default"))) const char* __tsan_default_suppressions() { return "race:libgrpc\nrace:libabsl\nrace:grpc::\nrace:grpc_core\nthread:grpc_core\n"; }
