#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/packing/sink.h>

#include "client.h"

namespace etcdpp::objects {

/// Writes one object: with a single request if it is small, and otherwise as a multipart upload. One part is in memory,
/// so that it can be sent again. All parts but the last have one size, as some servers demand. S3 allows 10,000 parts,
/// so an object has at most 83 GB.
class Upload final : public packing::Sink {
 public:
  static constexpr std::size_t kPartSize = 8u << 20;

  Upload(BucketClient& client, std::string key);
  /// Tries for five seconds to remove the parts of an unfinished object, because they cost money.
  ~Upload() override;

  base::Result<> write(base::BytesView bytes) override;
  base::Result<> finish() override;

 private:
  base::Result<> begin_parts();
  base::Result<> send_part();
  base::Result<> join_parts();
  net::SharedPiece gathered() const { return {part_, part_.view().substr(0, filled_)}; }

  BucketClient& client_;
  const std::string key_;
  base::SharedBytes part_{kPartSize};
  std::size_t filled_ = 0;
  /// The id of the multipart upload, while that is unfinished.
  std::string upload_id_;
  /// A random token in the object's metadata. It shows that the upload completed if the response was lost.
  std::string mark_;
  std::vector<std::string> etags_;
};

}  // namespace etcdpp::objects
