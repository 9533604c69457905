#include "failpoint_port.h"

#include <string>

#include <etcdpp/base/failpoint.h>

namespace etcdpp {

namespace {

net::HttpResponse show_failpoints(std::string name) {
  const auto states = base::failpoint_states();
  if (name.empty()) {
    std::string lines;
    for (const auto& [each, state] : states) lines += each + "=" + state.terms + "\n";
    return net::HttpResponse::text(200, lines);
  }
  const bool counts = name.ends_with("/count");
  if (counts) name.resize(name.rfind('/'));
  const auto found = states.find(name);
  if (found == states.end()) return net::HttpResponse::text(404, "there is no such failpoint\n");
  const base::FailpointState& state = found->second;
  if (state.terms.empty()) return net::HttpResponse::text(counts ? 500 : 404, "the failpoint is disabled\n");
  return net::HttpResponse::text(200, counts ? std::to_string(state.count) : state.terms + "\n");
}

bool enable_if_declared(std::string_view name, std::string_view terms) {
  return base::failpoint_states().contains(std::string(name)) && base::enable_failpoint(name, terms);
}

net::HttpResponse answer_about_failpoints(const net::HttpRequest& request) {
  const std::string name = request.path.substr(1);
  const auto changed = [](bool done, const char* why_not) {
    return done ? net::HttpResponse::text(204, "") : net::HttpResponse::text(400, why_not);
  };
  if (request.method == "GET") return show_failpoints(name);
  if (request.method == "DELETE") return changed(base::disable_failpoint(name), "no such failpoint is enabled\n");
  if (request.method != "PUT") return net::method_not_allowed("DELETE, GET, PUT");
  return changed(name == "failpoints" ? base::for_each_failpoint(request.body, enable_if_declared)
                                      : enable_if_declared(name, request.body),
                 "there is no such failpoint, or its terms are not understood\n");
}

}  // namespace

base::Result<std::unique_ptr<FailpointPort>> FailpointPort::open(std::string_view address) {
  std::unique_ptr<FailpointPort> port(new FailpointPort);
  port->http_.handle(
      "/", [](net::HttpExchangePtr exchange) { exchange->respond(answer_about_failpoints(exchange->request())); });
  const std::string url = (address.starts_with(':') ? "http://0.0.0.0" : "http://") + std::string(address);
  ETCDPP_ASSIGN(port->listener_,
                net::Listener::open(url, port->thread_, {nullptr, &port->http_}, {}, base::null_logger()));
  port->thread_.start();
  port->listener_->start();
  return port;
}

FailpointPort::~FailpointPort() {
  listener_.reset();
  thread_.stop();
}

}  // namespace etcdpp
