#include "upload.h"

#include <cerrno>
#include <utility>

#include <etcdpp/objects/errc.h>

namespace etcdpp::objects {
namespace {

constexpr std::size_t kMaxParts = 10'000;
constexpr const char* kMarkHeader = "x-amz-meta-upload";

}  // namespace

Upload::Upload(BucketClient& client, std::string key) : client_(client), key_(std::move(key)) {}

Upload::~Upload() {
  if (upload_id_.empty()) return;
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  const auto too_late = [end] { return std::chrono::steady_clock::now() > end; };
  static_cast<void>(
      client_.attempt({.method = "DELETE", .key = key_, .query = {{"uploadId", upload_id_}}, .cancelled = too_late}));
}

base::Result<> Upload::write(base::BytesView bytes) {
  while (!bytes.empty()) {
    if (filled_ == kPartSize) ETCDPP_TRY(send_part());
    const std::size_t copied = bytes.copy(part_.mutable_data() + filled_, kPartSize - filled_);
    filled_ += copied;
    bytes.remove_prefix(copied);
  }
  return {};
}

base::Result<> Upload::finish() {
  if (upload_id_.empty()) {
    ETCDPP_TRY(client_.call({.method = "PUT", .key = key_, .headers = client_.encryption(), .body = gathered()}));
    return {};
  }
  ETCDPP_TRY(send_part());
  ETCDPP_TRY(join_parts());
  upload_id_.clear();
  return {};
}

base::Result<> Upload::begin_parts() {
  mark_ = base::hex(base::random_seed());
  Headers headers = client_.encryption();
  headers[kMarkHeader] = mark_;
  ETCDPP_ASSIGN(const Answer answer, client_.call({.method = "POST",
                                                   .key = key_,
                                                   .query = {{"uploads", ""}},
                                                   .headers = headers,
                                                   .document = "InitiateMultipartUploadResult",
                                                   .field = "UploadId"}));
  upload_id_ = answer.document["UploadId"].text;
  if (upload_id_.empty()) return base::Error(Errc::kRefused, "it gives no id for uploading " + client_.address(key_));
  return {};
}

base::Result<> Upload::send_part() {
  if (upload_id_.empty()) ETCDPP_TRY(begin_parts());
  if (etags_.size() == kMaxParts) return base::errno_error(EFBIG, client_.address(key_));
  const Query query{{"partNumber", std::to_string(etags_.size() + 1)}, {"uploadId", upload_id_}};
  ETCDPP_ASSIGN(const Answer answer, client_.call({.method = "PUT", .key = key_, .query = query, .body = gathered()}));
  etags_.push_back(answer.response.header("etag"));
  filled_ = 0;
  return {};
}

base::Result<> Upload::join_parts() {
  std::string list = R"(<CompleteMultipartUpload xmlns="http://s3.amazonaws.com/doc/2006-03-01/">)";
  for (std::size_t i = 0; i < etags_.size(); ++i)
    list += "<Part><PartNumber>" + std::to_string(i + 1) + "</PartNumber><ETag>" + xml_escaped(etags_[i]) +
            "</ETag></Part>";
  list += "</CompleteMultipartUpload>";
  const auto joined = client_.call({.method = "POST",
                                    .key = key_,
                                    .query = {{"uploadId", upload_id_}},
                                    .headers = {{"content-type", "application/xml"}},
                                    .body = base::SharedBytes(list),
                                    .document = "CompleteMultipartUploadResult",
                                    .field = "ETag"});
  if (joined) return {};
  // If only the answer to an earlier attempt was lost, the upload is gone because it has become the object.
  if (joined.error().code == Errc::kNotFound)
    if (const auto head = client_.call({.method = "HEAD", .key = key_});
        head && head->response.header(kMarkHeader) == mark_)
      return {};
  return joined.error();
}

}  // namespace etcdpp::objects
