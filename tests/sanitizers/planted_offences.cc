// Commits the offence that the sanitizer named in the argument must report.

#include <atomic>
#include <limits>
#include <string_view>
#include <thread>

namespace {

volatile int number = std::numeric_limits<int>::max();
int* volatile pointer = nullptr;

void use_after_free() {
  pointer = new int(1);
  delete pointer;
  number = *pointer;  // NOLINT: the planted offence
}

// A stale copy of an address on the stack hides that one block, so there are many.
void leak() {
  for (int i = 0; i < 100; ++i) pointer = new int(i);
}

// A relaxed flag puts the writes in order without synchronizing them.
void race() {
  std::atomic<bool> written = false;
  const std::jthread other([&] {
    number = 1;
    written.store(true, std::memory_order_relaxed);
  });
  while (!written.load(std::memory_order_relaxed)) std::this_thread::yield();
  number = 2;
}

}  // namespace

int main(int argc, char** argv) {
  const std::string_view sanitizer = argc == 2 ? argv[1] : "";
  if (sanitizer == "address") use_after_free();
  if (sanitizer == "leak") leak();
  if (sanitizer == "undefined") number = number + 1;
  if (sanitizer == "thread") race();
}
