#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/packing/age_keys.h>
#include <etcdpp/packing/sink.h>

namespace etcdpp::packing {

/// A packed stream is compressed with zstd, and then encrypted in the format of age if it has recipients. So
/// `age -d -i KEY | zstd -d` opens it without etcdpp.
///
/// Ownership: `next` must outlive the sink that writes to it. Memory: about 2 MiB; a stream that `zstd --long` has made
/// needs up to 128 MiB. Errors: those of errc.h, and those of `next`.

/// Returns a sink that compresses and encrypts. Any one of the recipients can decrypt the result.
base::Result<std::unique_ptr<Sink>> pack(const std::vector<Recipient>& recipients, Sink& next);

/// A sink that unpacks. The first bytes tell whether the stream is encrypted, compressed, both or neither. A stream
/// that is neither passes unchanged. In the others, write() or finish() detects corruption and truncation.
std::unique_ptr<Sink> unpack(std::vector<Identity> identities, Sink& next);

/// Whether a stream that begins with these bytes is encrypted or compressed. kMagicBytes are enough.
bool is_packed(base::BytesView beginning);
inline constexpr std::size_t kMagicBytes = 19;

/// The file name extension of a packed file.
inline std::string_view packed_suffix(bool encrypted) {
  return encrypted ? ".zst.age" : ".zst";
}

}  // namespace etcdpp::packing
