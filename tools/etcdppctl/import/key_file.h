#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

namespace etcdpp::ctl {

/// A key in what `mvccdump export` or `etcdctl get -w json` prints.
struct FileKey {
  base::Bytes key{};
  base::Bytes value{};
  std::int64_t lease = 0;
  /// The file has a field for the value. etcdctl leaves it out for an empty value, and with --keys-only.
  bool has_value = false;
  /// The key is a line of an export, and not a part of a response.
  bool is_line = false;
};

/// No text in a file may be longer. In JSON, a byte of a value takes up to six.
inline constexpr std::size_t kMaxJsonTextBytes = std::size_t{256} << 20;

/// Returns the next bytes of a file, which stay valid until the next call. They are empty only at its end.
using ReadBytes = std::function<base::Result<base::BytesView>()>;
using VisitKey = std::function<base::Result<>(FileKey&&)>;

/// Reads the keys of a file in one of the two formats, for `etcdppctl import`. The file may have several responses, any
/// white space, and the byte order mark of UTF-8 or UTF-16.
///
/// An error may follow the visits of some keys, so a caller that writes must read the file twice. Memory: a few times
/// the longest value. Errors: those of `read` and `visit`, and EINVAL with a complete sentence if the JSON is invalid
/// or cut off, has another format, or says that keys are missing.
base::Result<> read_key_file(const ReadBytes& read, const VisitKey& visit);

}  // namespace etcdpp::ctl
