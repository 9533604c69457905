#pragma once

#include <etcdpp/kubernetes/layout.h>

#include "answer.h"
#include "key_store.h"

namespace etcdpp::console {

/// Two levels of what takes the space: below a prefix, or by the resources and namespaces of Kubernetes. Each part says
/// with which question the page opens it.
Answer divide_space(const KeyStore& store, const kubernetes::Layout& layout, const Question& question);

}  // namespace etcdpp::console
