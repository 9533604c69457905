// The rules are those of Go's crypto/x509. OpenSSL's own search for a chain gives other verdicts: it tries one issuer
// of a name, and takes a leaf with its issuer's subject for self-signed.
#include <etcdpp/net/certificates.h>

#include <algorithm>
#include <utility>

#include "certificate.h"

namespace etcdpp::net {
namespace {

constexpr int kMaxSignatures = 100;
/// Larger keys take too long to check.
constexpr int kMaxRsaBits = 8192;

using Verdict = std::optional<CertificateProblem>;

bool is_same_certificate(const Certificate& a, const Certificate& b) {
  return a.parsed().public_key == b.parsed().public_key && X509_cmp(x509_of(a), x509_of(b)) == 0;
}

/// Those that `child` names as its issuer. The likeliest by the identifier of their key come first, so that the right
/// one is tried before the limit of signatures is reached.
std::vector<const Certificate*> possible_issuers(const Certificate& child, std::span<const Certificate> all) {
  std::vector<const Certificate*> found;
  for (const Certificate& one : all) {
    if (one.parsed().subject == child.parsed().issuer) found.push_back(&one);
  }
  const std::string& wanted = child.parsed().extensions.issuer_key_id;
  std::ranges::stable_sort(found, {}, [&wanted](const Certificate* one) {
    const std::string& id = one->parsed().extensions.key_id;
    if (id == wanted) return 0;
    return id.empty() || wanted.empty() ? 1 : 2;
  });
  return found;
}

bool has_accepted_signature_algorithm(X509* x509) {
  int digest = NID_undef, key = NID_undef;
  std::uint32_t flags = 0;
  if (X509_get_signature_info(x509, &digest, &key, nullptr, &flags) != 1) return false;
  if (key == NID_ED25519) return X509_get0_tbs_sigalg(x509)->parameter == nullptr;
  if (digest != NID_sha256 && digest != NID_sha384 && digest != NID_sha512) return false;
  // With PSS, the flag says that the salt is as long as the digest.
  if (key == NID_rsassaPss) return (flags & X509_SIG_INFO_TLS) != 0;
  return key == NID_rsaEncryption || key == NID_X9_62_id_ecPublicKey;
}

/// What is wrong with a certificate, wherever it is in a chain.
Verdict judge_alone(const Certificate& certificate, std::int64_t now) {
  if (const std::string& extension = certificate.parsed().extensions.unhandled; !extension.empty()) {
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
  const Extensions& extensions = parent.parsed().extensions;
  const bool old_root = trusted && parent.parsed().version < 3;
  if (!extensions.is_authority.value_or(old_root)) return "is no CA (basicConstraints)";
  if (!extensions.may_sign_certificates) return "may not sign certificates (keyUsage)";
  if (const auto most = extensions.most_intermediates; most && std::cmp_greater(below - 1, *most)) {
    return "allows only " + std::to_string(*most) + " intermediates below it (pathlen)";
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
    const auto is_leaf = [this](const Certificate& one) { return is_same_certificate(one, *chain_[0]); };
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
      std::vector<const Certificate*> tried;
      for (const Certificate* candidate : possible_issuers(child, trusted ? trusted_ : intermediates_)) {
        const Certificate& parent = *candidate;
        const auto is_copy = [&parent](const Certificate* one) { return is_same_certificate(*one, parent); };
        if (is_in_chain(parent) || std::ranges::any_of(tried, is_copy)) continue;
        tried.push_back(candidate);
        has_candidate = true;
        if (++signatures_ > kMaxSignatures) {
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

  /// A CA counts as the same if another issuer has signed it.
  bool is_in_chain(const Certificate& candidate) const {
    return std::ranges::any_of(chain_, [&other = candidate.parsed()](const Certificate* certificate) {
      const Certificate::Parsed& one = certificate->parsed();
      return one.subject == other.subject && one.public_key == other.public_key &&
             one.extensions.encoded_names == other.extensions.encoded_names;
    });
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
      const Extensions& extensions = one.parsed().extensions;
      if (!(server ? extensions.for_servers : extensions.for_clients)) {
        return {{CertificateFault::kWrongUsage, "x509: certificate specifies an incompatible key usage: " +
                                                    one.description() + " lacks the extended key usage " +
                                                    (server ? "serverAuth" : "clientAuth") + "; issue it with that"}};
      }
      for (std::size_t below = 0; extensions.name_constraints && below < i; ++below) {
        const std::string why = extensions.name_constraints->objection_to(chain_[below]->parsed().extensions.names);
        if (why.empty()) continue;
        return {{CertificateFault::kNotAllowed,
                 "x509: a root or intermediate certificate is not authorized to sign for this name: in " +
                     chain_[below]->description() + ", " + why + " of " + one.description()}};
      }
    }
    if (has_valid_policies(chain_)) return std::nullopt;
    return {{CertificateFault::kNotAllowed,
             "x509: no valid chains built: " + chain_[0]->description() + " lacks a policy that its issuers demand"}};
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
    if (key != nullptr && EVP_PKEY_get_bits(key) > kMaxRsaBits) why = "a key of more than 8192 bits";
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
