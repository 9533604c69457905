#pragma once

#include <cstdint>

#include <etcdpp/kubernetes/document.h>

#include "types.h"

namespace etcdpp::kubernetes {

/// Turns the fields of a special message into what Kubernetes writes instead of them: a time, a quantity, or one of
/// several fields. `fields` contains all fields of the message.
Node special_node(Special special, Node fields);

}  // namespace etcdpp::kubernetes
