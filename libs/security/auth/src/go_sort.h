#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

namespace etcdpp::auth {

/// The order into which Go's sort.Sort (1.19 to 1.26) brings these keys: element i of the result is the position in
/// `keys` of the key that ends at position i.
///
/// That sort is not stable from 13 elements on. etcd sorts the permissions of a role with it, stores the result, and
/// lets a later grant replace only the first permission with a key. So the order of equal keys is replicated state, and
/// no other sort will do. The algorithm is Orson Peters' pattern-defeating quicksort (arXiv 2106.05123) with Go's
/// constants. tests/interop/authcompat compares it with Go.
std::vector<std::size_t> order_of_go_sort(std::span<const std::string_view> keys);

}  // namespace etcdpp::auth
