#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/packing/age_keys.h>

namespace etcdpp::packing {

/// The header of age (age-encryption.org/v1). It has the key of the file once for each recipient:
///
///     age-encryption.org/v1
///     -> X25519 <a public key that is used only here>
///     <the key of the file, sealed>
///     --- <the HMAC of all this>

inline constexpr std::size_t kFileKeySize = 16;
/// This is enough for 10,000 recipients.
inline constexpr std::size_t kMaxAgeHeaderBytes = 1u << 20;

base::Result<std::string> make_age_header(base::BytesView file_key, const std::vector<Recipient>& recipients);

/// The length of the header with which `bytes` begin, if they have all of it.
std::optional<std::size_t> age_header_size(base::BytesView bytes);

/// Checks a whole header, and returns the key of the file. Errors: kDamaged and kNoIdentity.
base::Result<base::Bytes> open_age_header(base::BytesView header, const std::vector<Identity>& identities);

}  // namespace etcdpp::packing
