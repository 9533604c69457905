#pragma once

/// These macros say which mutex guards a member. tests/tidy/locks.py checks this with clang's thread safety analysis.
///
///     std::mutex mutex_;
///     std::deque<Job> jobs_ ETCDPP_GUARDED_BY(mutex_);         // read and written only while mutex_ is held
///     void start_next() ETCDPP_WITH_LOCK(mutex_);              // its callers hold mutex_
///     changed_.wait(lock, [this]() ETCDPP_WITH_LOCK(mutex_) { return !jobs_.empty(); });
///
/// A function that uses such members without the mutex on purpose is marked with ETCDPP_NO_LOCK_CHECK, and a comment
/// says why that is safe. Constructors need no mark. In a normal build, the macros are empty.
#ifdef ETCDPP_CHECK_LOCKS
#define ETCDPP_GUARDED_BY(mutex) __attribute__((guarded_by(mutex)))
#define ETCDPP_WITH_LOCK(...) __attribute__((requires_capability(__VA_ARGS__)))
#define ETCDPP_NO_LOCK_CHECK __attribute__((no_thread_safety_analysis))
#else
#define ETCDPP_GUARDED_BY(mutex)
#define ETCDPP_WITH_LOCK(...)
#define ETCDPP_NO_LOCK_CHECK
#endif
