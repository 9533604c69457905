#pragma once

#include <string_view>

#include <etcdpp/kubernetes/document.h>

namespace etcdpp::kubernetes {

/// The order in which kubectl writes the members of a map. It is that of people: letters come after everything else, and
/// numbers are compared by their value, so that `disk2` comes before `disk10`.
bool comes_before(std::string_view a, std::string_view b);

/// Brings the members of a map into that order. If a name occurs several times, only its last member stays.
void sort_members(Node::Map& members);

}  // namespace etcdpp::kubernetes
