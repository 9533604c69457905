#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <etcdpp/base/bytes.h>

#include "choice.h"
#include "past.h"
#include "wish.h"

namespace etcdpp::ctl::undelete {

enum class Fate {
  kRestore,
  kOverwrite,
  kExists,        ///< somebody has created the key again, and it stays as it is
  kLeftOut,       ///< the key would have expired with its lease
  kBeingDeleted,  ///< the key still exists, but Kubernetes is deleting the object
  kLost,          ///< the source has no value from before the deletion began
  kTooLarge,      ///< the cluster does not accept the value
  kUncertain,     ///< the source does not prove the value or its deletion
};

/// What happens to one key.
struct Step {
  base::Bytes key;
  Life life;
  Fate fate = Fate::kRestore;
  /// The lease with which the key is written.
  std::int64_t lease = 0;
  /// What the operator should know about this key.
  std::vector<std::string> notes{};
  /// The key is a namespace that Kubernetes is deleting. It is removed before all other steps, which ends the deletion.
  bool removed_first = false;
  /// See order.h.
  int wave = 0;
  std::size_t family = 0;
  bool written = false;

  bool writes() const { return fate == Fate::kRestore || fate == Fate::kOverwrite; }
};

struct Plan {
  /// First come the steps that write, in the order in which they must happen.
  std::vector<Step> steps;
  /// What the operator should know besides, in whole sentences.
  std::vector<std::string> remarks;
};

using Leases = std::set<std::int64_t>;

/// The keys and the leases that make_plan() wants to have looked up.
std::vector<base::Bytes> keys_for_plan(const Choice& choice, const Wish& wish);
Leases leases_for_plan(const Choice& choice);

/// Decides what happens to each wanted key. Keys that were never deleted get a step only if they are overwritten. This
/// function is pure. The error says that Kubernetes would delete everything again.
std::expected<Plan, std::string> make_plan(Choice choice, const Wish& wish, const Present& present,
                                           const Leases& living_leases);

/// Changes a step whose lease does not exist any more: the key is written without a lease, or is left out.
void lose_lease(Step& step, const Wish& wish);

}  // namespace etcdpp::ctl::undelete
