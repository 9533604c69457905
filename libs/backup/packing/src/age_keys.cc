#include <etcdpp/packing/age_keys.h>

#include <utility>

#include <etcdpp/base/key_pipe.h>
#include <etcdpp/base/text.h>
#include <etcdpp/packing/errc.h>

#include "bech32.h"
#include "ciphers.h"

namespace etcdpp::packing {
namespace {

constexpr std::string_view kRecipientPrefix = "age";
constexpr std::string_view kIdentityPrefix = "AGE-SECRET-KEY-";

template <typename Key>
base::Result<std::vector<Key>> parse_keys(std::string_view text, std::string_view prefix, const std::string& wanted) {
  std::vector<Key> keys;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = base::trimmed(base::take_until(text, '\n'));
    if (line.empty() || line.starts_with('#')) continue;
    auto key = decode_bech32(prefix, line);
    if (!key || key->size() != kKeySize)
      return base::Error(Errc::kBadKey, "line " + std::to_string(number) + " is not " + wanted);
    keys.push_back({*std::move(key)});
  }
  if (keys.empty()) return base::Error(Errc::kBadKey, "no line has " + wanted);
  return keys;
}

const char* const kWantedRecipient = "a public key (age1...), as `age-keygen -y` prints it";

template <typename Key>
base::Result<> add_keys_of_file(const std::string& path, base::Result<std::vector<Key>> (*parse)(std::string_view),
                                std::vector<Key>& keys) {
  if (path.contains(kIdentityPrefix))
    return base::Error(Errc::kBadKey, "a secret key stands where the name of a file belongs");
  ETCDPP_ASSIGN(const std::string text, base::read_key_file(path));
  const auto more = parse(text);
  if (!more) return base::Error(Errc::kBadKey, path + ": " + more.error().context);
  keys.insert(keys.end(), more->begin(), more->end());
  return {};
}

}  // namespace

base::Result<std::vector<Recipient>> parse_recipients(std::string_view text) {
  return parse_keys<Recipient>(text, kRecipientPrefix, kWantedRecipient);
}

base::Result<std::vector<Identity>> parse_identities(std::string_view text) {
  return parse_keys<Identity>(text, kIdentityPrefix, "a secret key (AGE-SECRET-KEY-1...), as age-keygen writes it");
}

base::Result<std::vector<Recipient>> read_recipients(const std::vector<std::string>& keys, const std::string& file) {
  std::vector<Recipient> recipients;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const auto more = parse_recipients(keys[i]);
    if (!more) return base::Error(Errc::kBadKey, "recipient " + std::to_string(i + 1) + " is not " + kWantedRecipient);
    recipients.insert(recipients.end(), more->begin(), more->end());
  }
  if (!file.empty()) ETCDPP_TRY(add_keys_of_file(file, parse_recipients, recipients));
  return recipients;
}

base::Result<std::vector<Identity>> read_identities(const std::vector<std::string>& files) {
  std::vector<Identity> identities;
  for (const std::string& file : files) ETCDPP_TRY(add_keys_of_file(file, parse_identities, identities));
  return identities;
}

}  // namespace etcdpp::packing
