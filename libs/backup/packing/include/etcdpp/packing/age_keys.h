#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

namespace etcdpp::packing {

/// The X25519 keys of the program age, as age-keygen writes them. Keys of SSH and of plugins are refused.
///
/// Errors: kBadKey, and those of the system. They never repeat a text that may be a secret key.

/// A public key: "age1…".
struct Recipient {
  base::Bytes key;
};

/// A secret key: "AGE-SECRET-KEY-1…".
struct Identity {
  base::Bytes key;
};

/// These read one key from each line, and skip empty lines and those that begin with "#". There must be a key.
base::Result<std::vector<Recipient>> parse_recipients(std::string_view text);
base::Result<std::vector<Identity>> parse_identities(std::string_view text);

/// The recipients in `keys`, and those in `file` unless that is empty.
base::Result<std::vector<Recipient>> read_recipients(const std::vector<std::string>& keys, const std::string& file);
/// The identities in all these files.
base::Result<std::vector<Identity>> read_identities(const std::vector<std::string>& files);

}  // namespace etcdpp::packing
