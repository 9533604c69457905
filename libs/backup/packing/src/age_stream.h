#pragma once

#include <memory>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/packing/age_keys.h>
#include <etcdpp/packing/sink.h>

namespace etcdpp::packing {

/// A stream of age: the header, a nonce, and chunks of 64 KiB. Each chunk is sealed with its number, and with a mark if
/// it is the last one. So no chunk can be changed, moved or left out.

base::Result<std::unique_ptr<Sink>> encrypt_for(const std::vector<Recipient>& recipients, Sink& next);
/// `next` gets only chunks that have passed their check.
std::unique_ptr<Sink> decrypt_with(std::vector<Identity> identities, Sink& next);

}  // namespace etcdpp::packing
