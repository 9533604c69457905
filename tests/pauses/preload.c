/* LD_PRELOAD for `scripts/test --pauses SEED`: makes races likely. It pauses threads and whole processes at random,
   lets new threads begin late, and delays syncs. The results of all calls stay as they are.

   Pauses are drawn by time, not by call, so a busy program loses as small a share as an idle one: about a tenth. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

/* Up to `longest` ms, once in every `gap` ms at most. */
struct rhythm {
  int64_t gap, longest;
};
static const struct rhythm of_thread = {1000, 30};
static const struct rhythm of_process = {4000, 150};
static const struct rhythm of_syncs = {400, 50};
static const int64_t latest_start_of_thread = 20;

static bool active;
static _Atomic uint64_t state;
static _Atomic int64_t next_of_process, process_paused_until, next_of_syncs;
static _Thread_local __attribute__((tls_model("initial-exec"))) int64_t next_of_thread;

/* splitmix64 */
static int64_t below(int64_t limit) {
  uint64_t x = atomic_fetch_add(&state, 0x9e3779b97f4a7c15U);
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9U;
  x = (x ^ (x >> 27)) * 0x94d049bb133111ebU;
  return (int64_t)((x ^ (x >> 31)) % (uint64_t)limit);
}

static int64_t now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void sleep_ms(int64_t ms) {
  const int error = errno;
  const struct timespec span = {ms / 1000, ms % 1000 * 1000000};
  nanosleep(&span, NULL);
  errno = error;
}

/* A process is paused by stopping each thread that comes by. SIGSTOP and SIGCONT would wake one that a test has frozen.
 */
static void maybe_pause(void) {
  if (!active) return;
  const int64_t now = now_ms();
  if (now >= next_of_process) {
    next_of_process = now + below(of_process.gap);
    process_paused_until = now + below(of_process.longest);
  }
  const int64_t rest = process_paused_until - now;
  if (rest > 0) sleep_ms(rest);
  if (now < next_of_thread) return;
  if (next_of_thread != 0) sleep_ms(below(of_thread.longest));
  next_of_thread = now_ms() + below(of_thread.gap);
}

static void maybe_delay_sync(void) {
  if (!active || now_ms() < next_of_syncs) return;
  const int64_t delay = below(of_syncs.longest);
  next_of_syncs = now_ms() + delay + below(of_syncs.gap);
  sleep_ms(delay);
}

/* Our programs, the unit tests and the scripts that drive them. Simulators have clocks and schedules of their own. */
static bool takes_part(const char* name) {
  const char* const test = strstr(name, "_test");
  return (test && !test[strlen("_test")]) || !strncmp(name, "python", strlen("python")) || !strcmp(name, "etcdppd") ||
         !strcmp(name, "etcdppctl");
}

__attribute__((constructor)) static void begin(int count, char** arguments) {
  const char* const seed = getenv("ETCDPP_PAUSES");
  if (!seed || !takes_part(program_invocation_short_name)) return;
  uint64_t hash = strtoull(seed, NULL, 10);
  for (int i = 0; i < count; ++i) {
    for (const char* c = arguments[i]; *c; ++c) hash = (hash ^ (unsigned char)*c) * 0x100000001b3U;
  }
  state = hash;
  next_of_process = now_ms() + below(of_process.gap);
  active = true;
}

static void* next_definition(void* _Atomic* known, const char* name) {
  if (!*known) *known = dlsym(RTLD_NEXT, name);
  return *known;
}

/* Defines `name`: the real call, then `after`. */
/* NOLINTBEGIN(bugprone-macro-parentheses): `arguments` has its own. */
#define FOLLOW(type, name, parameters, arguments, after)                              \
  type name parameters {                                                              \
    static void* _Atomic known;                                                       \
    const type result = ((__typeof__(&name))next_definition(&known, #name))arguments; \
    after();                                                                          \
    return result;                                                                    \
  }
/* NOLINTEND(bugprone-macro-parentheses) */

FOLLOW(int, fsync, (int fd), (fd), maybe_delay_sync)
FOLLOW(int, fdatasync, (int fd), (fd), maybe_delay_sync)
FOLLOW(int, pthread_mutex_unlock, (pthread_mutex_t * mutex), (mutex), maybe_pause)
FOLLOW(int, epoll_wait, (int fd, struct epoll_event* events, int most, int ms), (fd, events, most, ms), maybe_pause)
FOLLOW(int, poll, (struct pollfd * fds, nfds_t count, int ms), (fds, count, ms), maybe_pause)
FOLLOW(ssize_t, write, (int fd, const void* bytes, size_t size), (fd, bytes, size), maybe_pause)
FOLLOW(ssize_t, send, (int fd, const void* bytes, size_t size, int flags), (fd, bytes, size, flags), maybe_pause)
FOLLOW(ssize_t, sendmsg, (int fd, const struct msghdr* message, int flags), (fd, message, flags), maybe_pause)

struct start {
  void* (*function)(void*);
  void* argument;
};

static void* start_late(void* held) {
  const struct start start = *(struct start*)held;
  free(held);
  if (below(4) == 0) sleep_ms(below(latest_start_of_thread));
  return start.function(start.argument);
}

int pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*function)(void*), void* argument) {
  static void* _Atomic known;
  __typeof__(&pthread_create) real = next_definition(&known, "pthread_create");
  struct start* const start = active ? malloc(sizeof *start) : NULL;
  if (!start) return real(thread, attributes, function, argument);
  *start = (struct start){function, argument};
  const int error = real(thread, attributes, start_late, start);
  if (error) free(start);
  return error;
}
