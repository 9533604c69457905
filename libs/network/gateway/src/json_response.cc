#include "json_response.h"

#include <utility>
#include <vector>

#include "status_json.h"

namespace etcdpp::gateway {
namespace {

/// As in etcd, answers up to this size have a Content-Length, and longer ones come in chunks.
constexpr std::size_t kShortAnswer = 2048;

const std::vector<std::pair<std::string, std::string>> kHeaders = {{"Content-Type", "application/json"}, {"Grpc-Metadata-Content-Type", "application/grpc"}};

}  // namespace

void JsonResponse::begin_message(std::size_t bytes) {
  json_.reserve(bytes + bytes / 3 + kShortAnswer);
  if (stream_) json_.append("{\"result\":");
  encoder_.emplace(type_, stream_ ? Html::kEscaped : Html::kPlain);
}

bool JsonResponse::end_message() {
  if (!encoder_->end(json_)) return false;
  encoder_.reset();
  if (stream_) {
    json_.append("}\n");
    flush();
  }
  return true;
}

void JsonResponse::flush() {
  if (!std::exchange(begun_, true)) exchange_.begin(200, kHeaders);
  exchange_.write(json_);
  std::string().swap(json_);
}

void JsonResponse::end(const net::Status& status) {
  const bool failed = !status.ok();
  if (!begun_ && !stream_ && (failed || json_.size() <= kShortAnswer)) {
    return exchange_.respond(failed ? error_response(status) : net::HttpResponse{.headers = kHeaders, .body = std::move(json_), .shared_body = {}});
  }
  if (!begun_ && stream_) {
    // A stream without a message has no headers of its own.
    if (failed) exchange_.begin(http_status(status.code), {{"Content-Type", "application/json"}});
    else exchange_.begin(200, {});
  } else if (!failed && !json_.empty()) {
    flush();
  }
  if (failed && stream_ && !encoder_) exchange_.write(error_line(status));
  exchange_.end();
}

}  // namespace etcdpp::gateway
