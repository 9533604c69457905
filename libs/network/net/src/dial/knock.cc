#include <etcdpp/net/knock.h>

#include <memory>
#include <string>
#include <utility>

#include <etcdpp/net/http_client.h>
#include <etcdpp/net/listener.h>

#include "basics/host_port.h"
#include "dial.h"

namespace etcdpp::net {

Knock::Knock(IoThread& thread, std::string_view url, base::Duration limit, Done done, const std::string& source_address)
    : done_(std::move(done)) {
  const auto dialed = [this](const std::unique_ptr<ByteStream>& stream, const std::string& why) {
    dial_ = nullptr;
    accepted_ = stream != nullptr;
    finish(!stream && why == HttpClient::kRefused);
  };
  if (url.starts_with("http://") || url.starts_with("https://")) {
    url.remove_prefix(url.find("//") + 2);
    if (url.ends_with('/')) url.remove_suffix(1);
    HostPort server;
    if (HostPort::parse(url, server) == nullptr && !server.host.empty())
      dial_ = &Dial::start(thread, std::string(server.host), server.port, limit, dialed, source_address);
  } else if (const auto socket = ListenUrl::parse(url)) {
    dial_ = &Dial::start(thread, socket->host, limit, dialed);
  }
  if (dial_ == nullptr) thread.arm(*this, thread.now());
}

Knock::~Knock() {
  if (dial_ != nullptr) dial_->give_up();
}

void Knock::finish(bool refused) {
  Done done = std::move(done_);
  done(refused);
}

}  // namespace etcdpp::net
