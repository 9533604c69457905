#pragma once

#include <memory>
#include <string>

#include <etcdpp/objects/store.h>

namespace etcdpp::objects {

/// A store in which each object is a file, which only its owner may read. Until it is complete, its name ends with
/// ".part". Such a file remains after a crash, and is not listed.
std::unique_ptr<Store> open_directory(const std::string& path, const StoreOptions& options);

}  // namespace etcdpp::objects
