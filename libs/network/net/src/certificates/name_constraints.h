#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/keys/der.h>

#include "name_syntax.h"

namespace etcdpp::net {

/// The subject alternative names of the kinds that Go knows.
struct AlternativeNames {
  std::vector<std::string> dns_names;
  std::vector<std::string> addresses;  ///< of 4 or 16 bytes
  std::vector<std::string> mail_addresses;
  std::vector<std::string> uri_authorities;

  /// Reads the value of the extension.
  static AlternativeNames read(keys::DerReader value);
  bool empty() const {
    return dns_names.empty() && addresses.empty() && mail_addresses.empty() && uri_authorities.empty();
  }
};

/// The names that a CA may and may not give to the certificates below it (RFC 5280, 4.2.1.10), by the rules of Go.
/// These differ from the RFC and from OpenSSL: a domain covers its subdomains also in URIs and mail addresses, a
/// wildcard is excluded if it could stand for an excluded name, and the subject never counts.
///
/// The time for one name does not grow with the number of constraints.
class NameConstraints {
 public:
  /// Reads the value of the extension.
  explicit NameConstraints(keys::DerReader value);

  /// Whether it also constrains a kind of names that Go does not know.
  bool has_unknown_kind() const { return permitted_.has_unknown_kind || excluded_.has_unknown_kind; }
  /// What is wrong with the first name that is not allowed, safe to print. It is empty if all are allowed.
  std::string objection_to(const AlternativeNames& names) const;

 private:
  /// "a.test" covers itself and its subdomains, ".a.test" only those, and "" all. Names are in lower case.
  class Domains {
   public:
    void add(std::string_view domain);
    bool empty() const { return domains_.empty(); }
    bool cover(std::string_view name) const;
    /// Also if the name is a wildcard that could stand for one of them.
    bool touch(std::string_view name) const;

   private:
    std::set<std::string, std::less<>> domains_;
    std::set<std::string, std::less<>> parents_;  // each domain from its first dot on
  };

  struct Subtrees {
    Domains dns_names;
    Domains uris;
    Domains mail_domains;
    std::set<Mailbox> mailboxes;
    std::map<std::string, std::set<std::string>> networks;  // by their masks
    bool has_unknown_kind = false;

    void read(keys::DerReader list);
    bool cover_address(std::string_view address) const;
  };

  /// Each of these returns the words for the fault, or null.
  const char* judge_address(std::string_view address) const;
  const char* judge_dns_name(std::string_view name) const;
  const char* judge_uri(std::string_view authority) const;
  const char* judge_mail_address(std::string_view address) const;

  Subtrees permitted_;
  Subtrees excluded_;
};

}  // namespace etcdpp::net
