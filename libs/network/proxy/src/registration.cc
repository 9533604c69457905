#include "registration.h"

#include <utility>

#include <nlohmann/json.hpp>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::proxy {
namespace {

namespace pb = etcdserverpb;

constexpr base::Duration kRegistrationTimeout = std::chrono::seconds(5);
constexpr base::Duration kRegistrationPause = std::chrono::seconds(1);
/// Longer values are not parsed, which also limits their depth.
constexpr std::size_t kLongestRecord = 4096;

std::string json_text(const nlohmann::ordered_json& value) {
  return value.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

/// The text that has this name in a JSON object.
std::optional<std::string> text_in(std::string_view json, const char* name) {
  const auto object = nlohmann::ordered_json::parse(json, nullptr, false);
  const auto found = object.find(name);
  if (found == object.end() || !found->is_string()) return std::nullopt;
  return found->get<std::string>();
}

}  // namespace

std::string ProxyRecord::encode() const {
  nlohmann::ordered_json metadata, record;
  metadata["name"] = name;
  record["Op"] = 0;
  record["Addr"] = url;
  record["Metadata"] = json_text(metadata);
  return json_text(record);
}

std::optional<ProxyRecord> ProxyRecord::decode(std::string_view value) {
  const auto address = value.size() <= kLongestRecord ? text_in(value, "Addr") : std::nullopt;
  if (!address) return std::nullopt;
  return ProxyRecord{text_in(text_in(value, "Metadata").value_or(""), "name").value_or(""), *address};
}

std::string records_prefix(const Upstream& upstream) {
  return upstream.keys.prefix() + upstream.options.resolver_prefix + "/";
}

Registration::Registration(Upstream& upstream) : upstream_(upstream) {
  proceed_after({});
}

void Registration::proceed_after(base::Duration pause) {
  renewal_.reset();
  upstream_.thread.arm(*this, upstream_.thread.now() + pause);
}

void Registration::on_timer() {
  if (withdrawn_) return;
  if (lease_ == 0) return grant();
  if (!registered_) return put();
  pb::LeaseKeepAliveRequest request;
  request.set_id(lease_);
  renewal_ =
      upstream_.client.start(upstream_.own_request("/etcdserverpb.Lease/LeaseKeepAlive", kRegistrationTimeout), *this);
  renewal_->send(request.SerializeAsString());
}

void Registration::grant() {
  pb::LeaseGrantRequest request;
  request.set_ttl(upstream_.options.resolver_ttl_seconds);
  upstream_.ask<pb::LeaseGrantResponse>(upstream_.own_request("/etcdserverpb.Lease/LeaseGrant", kRegistrationTimeout),
                                        request, [this](const auto& response) {
                                          if (!response) return fail(response.error());
                                          lease_ = response->id();
                                          registered_ = false;
                                          proceed_after({});
                                        });
}

void Registration::put() {
  const Options& options = upstream_.options;
  pb::PutRequest request;
  request.set_key(records_prefix(upstream_) + options.advertise_url);
  request.set_value(ProxyRecord{options.host_name, options.advertise_url}.encode());
  request.set_lease(lease_);
  upstream_.ask<pb::PutResponse>(upstream_.own_request("/etcdserverpb.KV/Put", kRegistrationTimeout), request,
                                 [this, &options](const auto& response) {
                                   if (!response && response.error().code == net::StatusCode::kNotFound) lease_ = 0;
                                   if (!response) return fail(response.error());
                                   registered_ = true;
                                   upstream_.logger.info(
                                       "registered session with lease",
                                       {{"addr", options.advertise_url}, {"lease-ttl", options.resolver_ttl_seconds}});
                                   proceed_after({});
                                 });
}

void Registration::on_answer(std::string message) {
  pb::LeaseKeepAliveResponse response;
  if (!response.ParseFromString(message)) return fail(Upstream::malformed_answer());
  if (response.ttl() <= 0) {
    lease_ = 0;
    return fail({net::StatusCode::kNotFound, "the lease has expired"});
  }
  failure_.clear();
  proceed_after(std::chrono::milliseconds(response.ttl() * 1000 / 3));
}

void Registration::fail(const net::Status& status) {
  if (std::exchange(failure_, status.message) != status.message) {
    upstream_.logger.warn("failed to register the proxy; trying again",
                          {{"resolver-prefix", upstream_.options.resolver_prefix}, {"error", status.message}});
  }
  proceed_after(kRegistrationPause);
}

void Registration::withdraw(std::move_only_function<void()> done) {
  withdrawn_ = true;
  renewal_.reset();
  if (lease_ == 0) return done();
  pb::LeaseRevokeRequest request;
  request.set_id(lease_);
  upstream_.ask<pb::LeaseRevokeResponse>(upstream_.own_request("/etcdserverpb.Lease/LeaseRevoke", kRegistrationPause),
                                         request, [then = std::move(done)](const auto&) mutable { then(); });
}

}  // namespace etcdpp::proxy
