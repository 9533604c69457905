#pragma once

namespace etcdpp::wal {

/// Mistakes that a log could make. The simulator compiles the files that contain them once more, and puts them back, to
/// show that its runs find each of them. In the library itself, has_bug() is false at compile time.
enum class KnownBug {
  kNoBug,
  kBrokenFrameIsTorn,  ///< No seal is sought after a broken frame.
  kZeroWordIsEnd,      ///< No seal is sought after a length word of 0.
  kSealBeforeSync,     ///< A seal is written with the records before it, and not after their sync.
  kSealInValue,        ///< A seal counts wherever it is, also as a copy within a value.
};

#ifdef ETCDPP_KNOWN_BUGS
/// The mistake that is active.
inline KnownBug known_bug = KnownBug::kNoBug;
static inline bool has_bug(KnownBug bug) {
  return known_bug == bug;
}
#else
// Static, because a program may contain files that were compiled with the mistakes and others without them.
static constexpr bool has_bug(KnownBug /*bug*/) {
  return false;
}
#endif

}  // namespace etcdpp::wal
