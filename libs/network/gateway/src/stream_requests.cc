#include "stream_requests.h"

#include <utility>

#include "json_decoder.h"

namespace etcdpp::gateway {
namespace {

constexpr std::size_t kMostBytes = 4u << 20;
constexpr std::size_t kSmallBody = 4096;

}  // namespace

std::unique_ptr<StreamRequests> StreamRequests::hold(net::IoThread& thread, std::string body) {
  Held& held = thread.local<Held>();
  if (body.size() > kSmallBody && held.bytes + body.capacity() > kMostBytes) return nullptr;
  return std::unique_ptr<StreamRequests>(new StreamRequests(held, std::move(body)));
}

StreamRequests::StreamRequests(Held& held, std::string body) : held_(held), body_(std::move(body)), values_(body_) { held_.bytes += body_.capacity(); }

StreamRequests::~StreamRequests() { held_.bytes -= body_.capacity(); }

std::optional<std::string> StreamRequests::next(const google::protobuf::Descriptor& type) {
  const auto value = values_.next();
  malformed_ = !value;
  if (!value || !*value) return std::nullopt;
  auto request = decode_json(type, **value);
  malformed_ = !request;
  return request ? std::optional(*std::move(request)) : std::nullopt;
}

}  // namespace etcdpp::gateway
