#pragma once

#include <etcdpp/recovery/merge.h>

#include "merge_plan.h"

namespace etcdpp::recovery {

/// Puts a plan into words. It names at most 100 losses.
MergeReport describe_merge(const SalvagedCopy& target, const MergePlan& plan);

}  // namespace etcdpp::recovery
