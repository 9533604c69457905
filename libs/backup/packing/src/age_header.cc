#include "age_header.h"

#include <utility>

#include <etcdpp/base/base64.h>
#include <etcdpp/base/text.h>
#include <etcdpp/packing/errc.h>

#include "ciphers.h"

namespace etcdpp::packing {
namespace {

constexpr std::string_view kVersionLine = "age-encryption.org/v1";
constexpr std::string_view kStanzaMark = "-> ";
constexpr std::string_view kX25519Mark = "-> X25519 ";
constexpr std::string_view kMacMark = "---";
constexpr std::size_t kFullBodyLine = 64;

std::string unpadded_base64(base::BytesView bytes) {
  const std::string text = base::base64(bytes);
  return text.substr(0, text.find('='));
}

/// age allows only one spelling of each value.
std::optional<base::Bytes> decode_exactly(std::string_view text, std::size_t size) {
  base::Bytes bytes;
  if (!base::decode_base64(text, bytes) || bytes.size() != size || unpadded_base64(bytes) != text) return std::nullopt;
  return bytes;
}

base::Error bad_header(const std::string& what) {
  return {Errc::kDamaged, "the header of age " + what};
}

/// The key of the file, sealed for one recipient.
struct Stanza {
  base::Bytes share;
  base::Bytes sealed;
};

struct ParsedHeader {
  /// Those for other kinds of keys are left out.
  std::vector<Stanza> stanzas;
  base::BytesView covered;
  base::Bytes mac;
};

base::Result<ParsedHeader> parse_header(base::BytesView header) {
  std::string_view rest = header;
  if (base::take_until(rest, '\n') != kVersionLine) return bad_header("has an unknown version");
  ParsedHeader parsed;
  while (rest.starts_with(kStanzaMark)) {
    const std::string_view arguments = base::take_until(rest, '\n');
    const std::string_view body = base::take_until(rest, '\n');
    if (!arguments.starts_with(kX25519Mark)) {
      for (std::string_view line = body; line.size() == kFullBodyLine;) line = base::take_until(rest, '\n');
      continue;
    }
    auto share = decode_exactly(arguments.substr(kX25519Mark.size()), kKeySize);
    auto sealed = decode_exactly(body, kFileKeySize + kTagSize);
    if (!share || !sealed) return bad_header("has a malformed recipient");
    parsed.stanzas.push_back({*std::move(share), *std::move(sealed)});
  }
  if (!rest.starts_with("--- ")) return bad_header("has a malformed line");
  parsed.covered = header.substr(0, header.size() - rest.size() + kMacMark.size());
  auto mac = decode_exactly(base::take_until(rest, '\n').substr(kMacMark.size() + 1), kKeySize);
  if (!mac) return bad_header("has a malformed checksum");
  parsed.mac = *std::move(mac);
  return parsed;
}

base::Result<base::Bytes> wrapping_key(base::BytesView shared, const base::Bytes& share, const base::Bytes& recipient) {
  return derive_key(shared, share + recipient, "age-encryption.org/v1/X25519");
}

base::Result<base::Bytes> header_mac(base::BytesView file_key, base::BytesView covered) {
  ETCDPP_ASSIGN(const base::Bytes key, derive_key(file_key, "", "header"));
  return hmac_sha256(key, covered);
}

base::Result<base::Bytes> find_file_key(const std::vector<Stanza>& stanzas, const std::vector<Identity>& identities) {
  if (identities.empty()) return base::Error(Errc::kNoIdentity, "no secret key was given");
  for (const Identity& identity : identities) {
    ETCDPP_ASSIGN(const base::Bytes recipient, public_key_of(identity.key));
    for (const Stanza& stanza : stanzas) {
      const auto shared = shared_secret(identity.key, stanza.share);
      if (!shared) return bad_header("has an invalid public key");
      ETCDPP_ASSIGN(const base::Bytes key, wrapping_key(*shared, stanza.share, recipient));
      if (base::Bytes file_key; unseal(key, {}, stanza.sealed, file_key)) return file_key;
    }
  }
  return base::Error(Errc::kNoIdentity, "none of the given secret keys opens them");
}

}  // namespace

base::Result<std::string> make_age_header(base::BytesView file_key, const std::vector<Recipient>& recipients) {
  std::string header = std::string(kVersionLine) + '\n';
  for (const Recipient& recipient : recipients) {
    ETCDPP_ASSIGN(const base::Bytes ephemeral, secret_random(kKeySize));
    ETCDPP_ASSIGN(const base::Bytes share, public_key_of(ephemeral));
    const auto shared = shared_secret(ephemeral, recipient.key);
    if (!shared) return base::Error(Errc::kBadKey, "a recipient is not a key that age-keygen can have made");
    ETCDPP_ASSIGN(const base::Bytes key, wrapping_key(*shared, share, recipient.key));
    base::Bytes sealed;
    ETCDPP_TRY(seal(key, {}, file_key, sealed));
    header += std::string(kX25519Mark) + unpadded_base64(share) + '\n' + unpadded_base64(sealed) + '\n';
  }
  header += kMacMark;
  ETCDPP_ASSIGN(const base::Bytes mac, header_mac(file_key, header));
  header += ' ' + unpadded_base64(mac) + '\n';
  if (header.size() > kMaxAgeHeaderBytes) return base::Error(Errc::kBadKey, "there are too many recipients");
  return header;
}

std::optional<std::size_t> age_header_size(base::BytesView bytes) {
  const std::size_t mark = bytes.find("\n---");
  const std::size_t end = mark == base::BytesView::npos ? mark : bytes.find('\n', mark + 1);
  if (end == base::BytesView::npos) return std::nullopt;
  return end + 1;
}

base::Result<base::Bytes> open_age_header(base::BytesView header, const std::vector<Identity>& identities) {
  ETCDPP_ASSIGN(const ParsedHeader parsed, parse_header(header));
  ETCDPP_ASSIGN(base::Bytes file_key, find_file_key(parsed.stanzas, identities));
  ETCDPP_ASSIGN(const base::Bytes mac, header_mac(file_key, parsed.covered));
  if (!are_equal_secrets(mac, parsed.mac)) return bad_header("has a wrong checksum");
  return file_key;
}

}  // namespace etcdpp::packing
