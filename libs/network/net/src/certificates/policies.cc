#include "policies.h"

#include <algorithm>
#include <string_view>

#include "certificate.h"

namespace etcdpp::net {
namespace {

using PolicySet = std::set<std::string>;

std::string any_policy() {
  return {"\x55\x1d\x20\x00", 4};
}

/// The policies that hold down to a certificate which has `own`.
PolicySet policies_in_force(const PolicySet& expected, const PolicySet& own, bool may_have_any) {
  PolicySet valid = may_have_any && own.contains(any_policy()) ? expected : PolicySet();
  const bool expects_any = expected.contains(any_policy());
  for (const std::string& policy : own) {
    if (policy != any_policy() && (expects_any || expected.contains(policy))) valid.insert(policy);
  }
  return valid;
}

/// The same policies by the names that they have below that certificate.
PolicySet mapped_policies(const PolicySet& valid, const Policies& of, bool may_map) {
  PolicySet expected;
  for (const std::string& policy : valid) {
    if (const auto mapping = of.mappings.find(policy); mapping == of.mappings.end()) {
      expected.insert(policy);
    } else if (may_map) {
      expected.insert(mapping->second.begin(), mapping->second.end());
    }
  }
  return expected;
}

bool maps_any_policy(const Policies& of) {
  return std::ranges::any_of(of.mappings, [](const auto& mapping) {
    return mapping.first == any_policy() || mapping.second.contains(any_policy());
  });
}

}  // namespace

bool has_valid_policies(std::span<const Certificate* const> chain) {
  if (chain.size() == 1) return true;
  // How many certificates may still come before each rule holds.
  std::int64_t until_explicit = std::ssize(chain), until_no_mapping = until_explicit, until_no_any = until_explicit;
  PolicySet expected{any_policy()};
  bool all_have_policies = true;
  for (std::size_t i = chain.size() - 2; i > 0; --i) {
    const Certificate::Parsed& authority = chain[i]->parsed();
    const Policies& policies = authority.extensions.policies;
    const bool self_issued = authority.subject == authority.issuer;
    all_have_policies = all_have_policies && !policies.own.empty();
    if (all_have_policies && until_no_mapping > 0 && maps_any_policy(policies)) return false;
    expected = mapped_policies(policies_in_force(expected, policies.own, until_no_any > 0 || self_issued), policies,
                               until_no_mapping > 0);
    const auto count_down = [self_issued](std::int64_t& left, std::int64_t most) {
      if (!self_issued && left > 0) --left;
      if (most >= 0) left = std::min(left, most);
    };
    count_down(until_explicit, policies.require_explicit);
    count_down(until_no_mapping, policies.inhibit_mapping);
    count_down(until_no_any, policies.inhibit_any);
  }
  const Policies& leaf = chain[0]->parsed().extensions.policies;
  const bool demanded = until_explicit <= 1 || leaf.require_explicit == 0;
  return !demanded || !policies_in_force(expected, leaf.own, until_no_any > 0).empty();
}

}  // namespace etcdpp::net
