#pragma once

#include <optional>

#include <etcdpp/backend/bucket.h>
#include <etcdpp/base/bytes.h>

namespace etcdpp::inspect::database {

/// Finds the bucket of a row on a page that belongs to no tree. This works because each kind of row in etcd repeats its
/// own key. The result is empty if the row fits no bucket.
std::optional<backend::Bucket> guess_bucket(base::BytesView key, base::BytesView value);

}  // namespace etcdpp::inspect::database
