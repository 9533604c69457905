#pragma once

#include <etcdpp/base/result.h>
#include <etcdpp/net/status.h>

namespace etcdpp::server {

/// The gRPC status that a client gets for an error. It has etcd's code and text, because clients compare both. Errors
/// that are not in the table are UNKNOWN, with their own text.
net::Status status_of(const base::Error& error);
/// The opposite: status_of() turns the result into `status` again. It is for a service that gets its answer from another
/// one (LocalClient).
base::Error error_of(const net::Status& status);

}  // namespace etcdpp::server
