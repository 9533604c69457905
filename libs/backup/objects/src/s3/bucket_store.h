#pragma once

#include <memory>

#include <etcdpp/objects/store.h>

#include "addresses.h"
#include "http.h"
#include "settings.h"

namespace etcdpp::objects {

/// A store below a prefix of a bucket. It needs the permissions s3:PutObject, s3:AbortMultipartUpload, s3:GetObject,
/// s3:ListBucket and s3:DeleteObject, each only for the call that uses it.
std::unique_ptr<Store> open_bucket(Location location, Settings settings, std::unique_ptr<Http> http,
                                   const StoreOptions& options);

}  // namespace etcdpp::objects
