#include <etcdpp/proxy/proxy.h>

#include <optional>
#include <utility>

#include <etcdpp/net/http_client.h>

#include "client_stream.h"
#include "forwarding.h"
#include "member_list.h"
#include "pages.h"
#include "registration.h"
#include "shared_watches.h"
#include "upstream.h"

namespace etcdpp::proxy {

struct Proxy::Parts {
  Parts(net::IoThread& thread, Options options)
      : upstream(thread, std::move(options)),
        http(thread, upstream.options.client.tls),
        watches(thread, upstream.keys, upstream.options,
                [this](const net::HttpHeaders& authority, net::GrpcClientHandler& handler) {
                  return upstream.client.start({std::string(kWatchPath), authority, {}, kMaxWatchResponseBytes},
                                               handler);
                }) {}

  Upstream upstream;
  net::HttpClient http;
  SharedWatches watches;
  std::optional<Registration> registration;
  std::optional<EndpointSync> sync;
};

Proxy::Proxy(net::IoThread& thread, Options options) : parts_(std::make_unique<Parts>(thread, std::move(options))) {
  Upstream& upstream = parts_->upstream;
  if (!upstream.options.resolver_prefix.empty()) parts_->registration.emplace(upstream);
  if (upstream.options.auto_sync_interval > base::Duration::zero()) parts_->sync.emplace(upstream);
}

Proxy::~Proxy() = default;

void Proxy::add_to(net::GrpcServer& grpc) {
  grpc.bidi_stream(std::string(kWatchPath), [this](net::GrpcCall& call) {
    return std::make_unique<ClientStream>(call, parts_->watches.upstream_stream_for(authority_of(call)));
  });
  if (!parts_->upstream.options.advertise_url.empty()) {
    grpc.unary(std::string(kMemberListPath),
               [this](net::CallRef call, std::string_view) { list_proxies(std::move(call), parts_->upstream); });
  }
  forward_other_methods(grpc, parts_->upstream);
}

void Proxy::add_to(net::HttpServer& http) {
  add_http_endpoints(http, parts_->upstream, parts_->http);
}

SharingStats Proxy::stats() const {
  return parts_->watches.stats();
}

void Proxy::withdraw(std::move_only_function<void()> done) {
  if (!parts_->registration) return done();
  parts_->registration->withdraw(std::move(done));
}

}  // namespace etcdpp::proxy
