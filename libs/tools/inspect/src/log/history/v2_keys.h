#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "history_printer.h"
#include "log/entries/entry_view.h"

namespace etcdpp::inspect::log {

/// A request to the tree of etcd 2. It borrows from its entry.
///
/// In the log, the key `/app/color` of a client has the path `/1/app/color`. The members and the version of the cluster
/// are below `/0`, and the users below `/2`.
struct V2Request {
  base::BytesView method;
  base::BytesView path;
  base::BytesView value;
  base::BytesView prev_value;
  std::uint64_t prev_index = 0;
  std::optional<bool> prev_exist;
  bool dir = false;
  bool recursive = false;
  bool refresh = false;
  std::int64_t expiration = 0;
  std::int64_t time = 0;

  /// Whether the request names this key, or deletes a directory with it. A key may be given as its client wrote it, or
  /// as its path in the log.
  bool touches(base::BytesView key) const;
  bool touches_prefix(base::BytesView prefix) const;
};
/// The result is empty for other entries.
std::optional<V2Request> read_v2_request(const EntryView& entry);

/// Follows one key of that tree through a log. No database has these keys, so the log alone decides. One owner.
class V2Key {
 public:
  /// `fresh`: the first entry will be entry 1, so the tree is empty.
  V2Key(base::BytesView key, bool fresh);

  /// Takes the next entry, and returns its write to the key, if it has one.
  std::optional<KeyWrite> apply(const EntryView& entry);
  /// Entries are missing here.
  void forget();

 private:
  std::optional<KeyWrite> expire(std::int64_t time);
  std::optional<KeyWrite> change(const V2Request& request);
  void check_conditions(const V2Request& request, KeyWrite& write) const;

  const std::string key_;
  const std::string path_;
  std::optional<bool> exists_;
  std::optional<base::Bytes> value_;
  /// 0 if the key does not expire.
  std::int64_t expiration_ = 0;
  /// The key may be a directory, or a directory above it may be a key or expire. Writes may then fail.
  bool tangled_ = false;
};

}  // namespace etcdpp::inspect::log
