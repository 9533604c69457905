#pragma once

#include <optional>
#include <string_view>

#include <etcdpp/base/bytes.h>

namespace etcdpp::packing {

/// Decodes Bech32 (BIP 173): `prefix`, the digit 1, data and a checksum, all in the case of the prefix. The result is
/// empty if the text is anything else.
std::optional<base::Bytes> decode_bech32(std::string_view prefix, std::string_view text);

}  // namespace etcdpp::packing
