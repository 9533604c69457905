// The rules are those of Go's crypto/x509. OpenSSL's own search for a chain gives other verdicts: it tries one issuer
// of a name, and takes a leaf with its issuer's subject for self-signed.
#include <etcdpp/net/certificates.h>

#include <algorithm>

#include "certificate.h"

namespace etcdpp::net {
namespace {

constexpr int kMostSignatures = 100;
/// Larger keys take too long to check.
constexpr int kMostRsaBits = 8192;

using Verdict = std::optional<CertificateProblem>;

std::string_view encoded_name(const X509_NAME* name) {
  const unsigned char* der = nullptr;
  std::size_t size = 0;
  X509_NAME_get0_der(name, &der, &size);
  return {reinterpret_cast<const char*>(der), size};
}

bool names_as_issuer(const Certificate& child, const Certificate& parent) {
  return encoded_name(X509_get_issuer_name(x509_of(child))) == encoded_name(X509_get_subject_name(x509_of(parent)));
}

bool has_accepted_signature_algorithm(X509* x509) {
  int digest = NID_undef, key = NID_undef;
  std::uint32_t flags = 0;
  if (X509_get_signature_info(x509, &digest, &key, nullptr, &flags) != 1) return false;
  if (key == NID_ED25519) return true;
  if (digest != NID_sha256 && digest != NID_sha384 && digest != NID_sha512) return false;
  // With PSS, the flag says that the salt is as long as the digest.
  if (key == NID_rsassaPss) return (flags & X509_SIG_INFO_TLS) != 0;
  return key == NID_rsaEncryption || key == NID_X9_62_id_ecPublicKey;
}

/// What is wrong with a certificate, wherever it is in a chain.
Verdict judge_alone(const Certificate& certificate, std::int64_t now) {
  if (const std::string& extension = certificate.parsed().unhandled_extension; !extension.empty()) {
    return {{CertificateFault::kUnsupported, "x509: unhandled critical extension: " + certificate.description() +
                                                 " has the extension " + extension + "; issue it without that"}};
  }
  const CertificateFacts& facts = certificate.facts();
  if (now >= facts.not_before_seconds && now <= facts.not_after_seconds) return std::nullopt;
  return {{CertificateFault::kExpired,
           "x509: certificate has expired or is not yet valid: " + certificate.description() +
               (now < facts.not_before_seconds
                    ? " is valid only from " + time_text(facts.not_before_seconds) + "; compare the clocks"
                    : " expired at " + time_text(facts.not_after_seconds) + "; renew it")}};
}

/// Why `parent` may not sign a chain with this many certificates below it, or empty.
std::string may_not_sign(const Certificate& parent, bool trusted, std::size_t below) {
  X509* const x509 = x509_of(parent);
  const std::uint32_t flags = X509_get_extension_flags(x509);
  const bool old_root = trusted && X509_get_version(x509) < X509_VERSION_3 && (flags & EXFLAG_BCONS) == 0;
  if ((flags & EXFLAG_CA) == 0 && !old_root) return "is no CA (basicConstraints)";
  if (const std::uint32_t usage = X509_get_key_usage(x509); usage != 0 && (usage & KU_KEY_CERT_SIGN) == 0) {
    return "may not sign certificates (keyUsage)";
  }
  if (const long most = X509_get_pathlen(x509); most >= 0 && below - 1 > static_cast<std::size_t>(most)) {
    return "allows only " + std::to_string(most) + " intermediates below it (pathlen)";
  }
  return {};
}

/// Looks for a chain from the leaf to a trusted certificate, depth first.
class ChainSearch {
 public:
  ChainSearch(std::span<const Certificate> presented, std::span<const Certificate> trusted,
              const CertificateDemands& demands, std::int64_t now)
      : intermediates_(presented.subspan(1)), trusted_(trusted), demands_(demands), now_(now), chain_{&presented[0]} {}

  Verdict run() {
    const auto is_leaf = [this](const Certificate& one) { return X509_cmp(x509_of(one), x509_of(*chain_[0])) == 0; };
    if (std::ranges::any_of(trusted_, is_leaf)) return judge_chain();
    if (extend()) return std::nullopt;
    return std::move(problem_);
  }

 private:
  /// How much a problem tells. The one that came furthest is reported.
  enum Progress { kNothing, kNoIssuer, kOtherKey, kBadIssuer, kWholeChain };

  bool extend() {
    const Certificate& child = *chain_.back();
    bool has_candidate = false;
    for (const bool trusted : {true, false}) {
      for (const Certificate& parent : trusted ? trusted_ : intermediates_) {
        if (!names_as_issuer(child, parent) || is_in_chain(parent)) continue;
        has_candidate = true;
        if (++signatures_ > kMostSignatures) {
          return unknown(kWholeChain, "too many certificates could be the issuer of " + child.description());
        }
        if (!may_follow(parent, trusted)) continue;
        chain_.push_back(&parent);
        if (trusted ? !note(kWholeChain, judge_chain()) : extend()) return true;
        chain_.pop_back();
      }
    }
    if (has_candidate) return false;
    return unknown(kNoIssuer, "the issuer of " + child.description() + " is not among " + demands_.trusted_name +
                                  "; add it there, or present the intermediates after the certificate");
  }

  bool is_in_chain(const Certificate& candidate) const {
    return std::ranges::any_of(
        chain_, [&](const Certificate* one) { return X509_cmp(x509_of(*one), x509_of(candidate)) == 0; });
  }

  bool may_follow(const Certificate& parent, bool trusted) {
    const Certificate& child = *chain_.back();
    if (!has_accepted_signature_algorithm(x509_of(child))) {
      return unknown(kBadIssuer, child.description() + " is signed with the insecure or unsupported algorithm " +
                                     OBJ_nid2ln(X509_get_signature_nid(x509_of(child))) + "; sign it with SHA-256");
    }
    EVP_PKEY* const key = X509_get0_pubkey(x509_of(parent));
    if (const std::string why = unusable_key(key); !why.empty()) {
      return unknown(kOtherKey, "the issuer, " + parent.description() + ", has " + why);
    }
    if (X509_verify(x509_of(child), key) != 1) {
      return unknown(kOtherKey, child.description() + " was not signed by the CA of that name among " +
                                    (trusted ? demands_.trusted_name : "the presented certificates") +
                                    "; it comes from another CA with the same name");
    }
    if (const std::string why = may_not_sign(parent, trusted, chain_.size()); !why.empty()) {
      return unknown(kBadIssuer, "the issuer, " + parent.description() + ", " + why);
    }
    return !note(kBadIssuer, judge_alone(parent, now_));
  }

  Verdict judge_chain() const {
    const bool server = demands_.role == CertificateRole::kServer;
    for (std::size_t i = 0; i < chain_.size(); ++i) {
      const Certificate& one = *chain_[i];
      // Without the extension, all bits are set.
      if ((X509_get_extended_key_usage(x509_of(one)) & (XKU_ANYEKU | (server ? XKU_SSL_SERVER : XKU_SSL_CLIENT))) ==
          0) {
        return {{CertificateFault::kWrongUsage, "x509: certificate specifies an incompatible key usage: " +
                                                    one.description() + " lacks the extended key usage " +
                                                    (server ? "serverAuth" : "clientAuth") + "; issue it with that"}};
      }
      NAME_CONSTRAINTS* const constraints = one.parsed().name_constraints.get();
      for (std::size_t below = 0; constraints != nullptr && below < i; ++below) {
        if (NAME_CONSTRAINTS_check(x509_of(*chain_[below]), constraints) == X509_V_OK) continue;
        return {{CertificateFault::kNotAllowed,
                 "x509: a root or intermediate certificate is not authorized to sign for this name: " +
                     chain_[below]->description() + " has a name outside the constraints of " + one.description()}};
      }
    }
    if (has_valid_policies()) return std::nullopt;
    return {{CertificateFault::kNotAllowed,
             "x509: no valid chains built: " + chain_[0]->description() + " lacks a policy that its issuers demand"}};
  }

  bool has_valid_policies() const {
    const auto constrains = [](const Certificate* one) {
      return X509_get_ext_by_NID(x509_of(*one), NID_policy_constraints, -1) >= 0;
    };
    if (std::ranges::none_of(chain_, constrains)) return true;
    STACK_OF(X509)* const chain = sk_X509_new_null();
    STACK_OF(ASN1_OBJECT)* const wanted = sk_ASN1_OBJECT_new_null();
    bool valid = sk_ASN1_OBJECT_push(wanted, OBJ_nid2obj(NID_any_policy)) > 0;
    for (const Certificate* one : chain_) valid = valid && sk_X509_push(chain, x509_of(*one)) > 0;
    X509_POLICY_TREE* tree = nullptr;
    int is_explicit = 0;
    valid = valid && X509_policy_check(&tree, &is_explicit, chain, wanted, 0) == X509_PCY_TREE_VALID;
    X509_policy_tree_free(tree);
    sk_ASN1_OBJECT_free(wanted);
    sk_X509_free(chain);
    return valid;
  }

  /// Returns whether there is a problem.
  bool note(Progress progress, Verdict verdict) {
    if (!verdict) return false;
    if (progress > progress_) {
      progress_ = progress;
      problem_ = std::move(*verdict);
    }
    return true;
  }
  /// Returns false.
  bool unknown(Progress progress, const std::string& why) {
    return !note(progress,
                 {{CertificateFault::kUnknownAuthority, "x509: certificate signed by unknown authority: " + why}});
  }

  const std::span<const Certificate> intermediates_;
  const std::span<const Certificate> trusted_;
  const CertificateDemands& demands_;
  const std::int64_t now_;
  std::vector<const Certificate*> chain_;  // the leaf comes first
  int signatures_ = 0;
  Progress progress_ = kNothing;
  CertificateProblem problem_{CertificateFault::kUnknownAuthority, "x509: certificate signed by unknown authority"};
};

Verdict judge_keys(std::span<const Certificate> presented) {
  for (const Certificate& one : presented) {
    const EVP_PKEY* const key = X509_get0_pubkey(x509_of(one));
    std::string why = &one == presented.data() ? unusable_key(key) : std::string();
    if (key != nullptr && EVP_PKEY_get_bits(key) > kMostRsaBits) why = "a key of more than 8192 bits";
    if (why.empty()) continue;
    return {{CertificateFault::kUnsupported,
             "tls: unsupported public key: " + one.description() + " has " + why + "; issue it with another key"}};
  }
  return std::nullopt;
}

}  // namespace

std::optional<CertificateProblem> verify_certificates(std::span<const Certificate> presented,
                                                      std::span<const Certificate> trusted,
                                                      const CertificateDemands& demands) {
  if (presented.empty()) return {{CertificateFault::kMissing, "tls: the other side didn't provide a certificate"}};
  const Certificate& leaf = presented[0];
  const std::int64_t now = demands.now_seconds.value_or(wall_seconds());
  Verdict verdict = judge_keys(presented);
  if (!verdict) verdict = judge_alone(leaf, now);
  if (!verdict && !demands.host.empty() && !leaf.is_valid_for(demands.host)) {
    verdict = {CertificateFault::kWrongHost, host_mismatch(leaf, demands.host) + ": " + leaf.description() +
                                                 " needs this host among its subject alternative names, or the URL "
                                                 "must use one of those"};
  }
  if (!verdict) verdict = ChainSearch(presented, trusted, demands, now).run();
  ERR_clear_error();
  return verdict;
}

}  // namespace etcdpp::net
