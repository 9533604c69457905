// With this library in LD_PRELOAD, a program and its LMDB are told that the kernel has pages of 64 KiB.

#include <unistd.h>

long __sysconf(int name);

long sysconf(int name) {
  return name == _SC_PAGESIZE ? 65536 : __sysconf(name);
}
