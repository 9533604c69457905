#pragma once

#include <optional>

#include <etcdpp/base/bytes.h>
#include <etcdpp/kubernetes/document.h>
#include <etcdpp/kubernetes/value.h>

namespace etcdpp::kubernetes {

/// Names for the two sides of a comparison, such as "before" and "after".
struct Sides {
  const char* first;
  const char* second;
};

/// Compares two values of a key. The result is a list with a map for each field that differs: its path in `field`, and
/// its contents on each side where the field exists. `spec.containers[web].image` is the image of the
/// container with the name `web`.
///
/// `metadata.managedFields` changes with every request, so it is listed only if nothing else differs. Contents of
/// Secrets are masked with stars if `secrets` is kStarred; the list still shows which of them differ.
Node differences(base::BytesView key, base::BytesView first, base::BytesView second, Secrets secrets, Sides sides);

/// Describes the successive values of one key: the first one in full, and of the later ones only what has changed.
/// `mvccdump history`, `etcdppctl history` and `waldump --history` use this class. Threads: one.
class ValueHistory {
 public:
  ValueHistory(base::Bytes key, Secrets secrets) : key_(std::move(key)), secrets_(secrets) {}

  /// Adds `object` or `changes` to the record of a put.
  void put(base::BytesView value, Node& record);
  /// Sets the value that the key had before the first put, so that the first put is also shown as a list of changes.
  void begin_after(base::BytesView value) { last_ = base::Bytes(value); }
  /// The key was deleted, so its next value is shown in full.
  void erase() { last_.reset(); }
  Secrets secrets() const { return secrets_; }

 private:
  const base::Bytes key_;
  const Secrets secrets_;
  std::optional<base::Bytes> last_;
};

}  // namespace etcdpp::kubernetes
