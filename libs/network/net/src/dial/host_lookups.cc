#include "host_lookups.h"

#include <netdb.h>
#include <pthread.h>

#include <cstring>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include <etcdpp/base/guarded.h>

#include "certificates/reverse_lookup.h"

namespace etcdpp::net {
namespace {

HostAddresses ask_system(const std::string& host, int flags) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags;
  addrinfo* list = nullptr;
  const int failed = ::getaddrinfo(host.c_str(), nullptr, &hints, &list);
  if (failed != 0) return {{}, ::gai_strerror(failed)};
  HostAddresses found;
  for (const addrinfo* one = list; one != nullptr; one = one->ai_next) {
    if (one->ai_family != AF_INET && one->ai_family != AF_INET6) continue;
    SocketAddress& address = found.addresses.emplace_back();
    std::memcpy(&address.storage, one->ai_addr, one->ai_addrlen);
    address.size = one->ai_addrlen;
  }
  ::freeaddrinfo(list);
  if (found.addresses.empty()) found.why = "the host has no address";
  return found;
}

}  // namespace

/// Where the threads deliver their results. It outlives both them and the object.
struct HostLookups::Home {
  std::mutex mutex;
  HostLookups* lookups ETCDPP_GUARDED_BY(mutex) = nullptr;  // null after its end
};

HostLookups::HostLookups(IoThread& io) : io_(io), home_(std::make_shared<Home>()) {
  std::lock_guard lock(home_->mutex);
  home_->lookups = this;
}

HostLookups::~HostLookups() {
  std::lock_guard lock(home_->mutex);
  home_->lookups = nullptr;
}

HostAddresses HostLookups::numeric(const std::string& host) { return ask_system(host, AI_NUMERICHOST); }

HostAddresses HostLookups::blocking(const std::string& host) { return ask_system(host, 0); }

void HostLookups::ask(const std::string& host, Waiter& waiter) { pose({host, false}, waiter); }

void HostLookups::ask_names(const std::string& address, Waiter& waiter) { pose({address, true}, waiter); }

void HostLookups::pose(const Question& question, Waiter& waiter) {
  const auto [place, first] = asked_.try_emplace(question);
  place->second.push_back(&waiter);
  if (!first) return;
  try {
    std::thread([home = home_, question] {
      ::pthread_setname_np(::pthread_self(), "lookup");
      HostAddresses found = question.second ? HostAddresses{{}, {}, names_of_address(question.first)} : ask_system(question.first, 0);
      std::lock_guard lock(home->mutex);
      HostLookups* const lookups = home->lookups;
      if (lookups == nullptr) return;
      lookups->io_.post([lookups, question, found = std::move(found)] { lookups->answer(question, found); });
    }).detach();
  } catch (const std::system_error& error) {
    io_.post([this, question, why = std::string(error.what())] { answer(question, {{}, why}); });
  }
}

void HostLookups::forget(Waiter& waiter) {
  std::erase(answering_, &waiter);
  for (auto& [question, waiters] : asked_) std::erase(waiters, &waiter);
}

void HostLookups::answer(const Question& question, const HostAddresses& found) {
  // A waiter may ask for the same name again, or make others forget it.
  answering_ = std::move(asked_.extract(question).mapped());
  while (!answering_.empty()) {
    Waiter* const waiter = answering_.back();
    answering_.pop_back();
    waiter->on_addresses(found);
  }
}

}  // namespace etcdpp::net
