#pragma once

#include <memory>

#include <etcdpp/base/result.h>
#include <etcdpp/packing/sink.h>

namespace etcdpp::packing {

/// Makes one frame of zstd, with a checksum.
base::Result<std::unique_ptr<Sink>> compress_into(Sink& next);
/// Reads any number of frames.
base::Result<std::unique_ptr<Sink>> decompress_into(Sink& next);

}  // namespace etcdpp::packing
