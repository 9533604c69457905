# Debian 12's cross compiler for arm64, with the libraries that package/sysroot.py has unpacked into CMAKE_SYSROOT.

set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(triplet aarch64-linux-gnu)
set(CMAKE_C_COMPILER ${triplet}-gcc)
set(CMAKE_CXX_COMPILER ${triplet}-g++)
set(CMAKE_CROSSCOMPILING_EMULATOR qemu-aarch64 -L "${CMAKE_SYSROOT}")

set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
foreach(kind PACKAGE LIBRARY INCLUDE)
  set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
endforeach()
set(ENV{PKG_CONFIG_SYSROOT_DIR} "${CMAKE_SYSROOT}")
set(ENV{PKG_CONFIG_LIBDIR} "${CMAKE_SYSROOT}/usr/lib/${triplet}/pkgconfig:${CMAKE_SYSROOT}/usr/share/pkgconfig")

# The cross compiler would prefer its own copies of glibc and libstdc++, which get no security updates from Debian.
set(CMAKE_CXX_FLAGS_INIT "-nostdinc")
foreach(folder include/c++/12 include/${triplet}/c++/12 lib/gcc/${triplet}/12/include include/${triplet} include)
  string(APPEND CMAKE_CXX_FLAGS_INIT " -isystem \"${CMAKE_SYSROOT}/usr/${folder}\"")
endforeach()
set(CMAKE_EXE_LINKER_FLAGS_INIT "-B\"${CMAKE_SYSROOT}/usr/lib/gcc/${triplet}/12\" -B\"${CMAKE_SYSROOT}/usr/lib/${triplet}\"")
