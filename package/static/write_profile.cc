// The server ends by raising the signal that has stopped it, while GCC writes its counts only in exit().

extern "C" {

void write_counts() asm("__gcov_dump");
int real_raise(int signal) asm("__real_raise");
int raise_after_counts(int signal) asm("__wrap_raise");

int raise_after_counts(int signal) {
  write_counts();
  return real_raise(signal);
}
}
