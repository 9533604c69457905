#pragma once

#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/net/io_thread.h>
#include <etcdpp/peering/peer_client.h>

namespace etcdpp::server {

/// Asks other members during the start, when this member does not run yet, and waits for each answer.
///
/// Threads: one owner.
class Questions {
 public:
  Questions(const base::Clock& clock, std::shared_ptr<net::Tls> tls, std::string source_address = {})
      : threads_(1, clock, "start"), client_(threads_[0], std::move(tls), std::move(source_address)) {
    threads_.start();
  }
  Questions(const Questions&) = delete;
  Questions& operator=(const Questions&) = delete;
  ~Questions() {
    client_.stop();
    threads_.stop();
  }

  /// See PeerClient::ask().
  base::Result<PeerAnswer> ask(std::vector<std::string> urls, net::OutgoingRequest request, base::Duration patience) {
    std::promise<base::Result<PeerAnswer>> answered;
    client_.ask(std::move(urls), std::move(request), patience, [&answered](base::Result<PeerAnswer> answer) { answered.set_value(std::move(answer)); });
    return answered.get_future().get();
  }
  base::Result<PeerAnswer> get(std::vector<std::string> urls, std::string path, base::Duration patience) {
    return ask(std::move(urls), net::OutgoingRequest{.target = std::move(path)}, patience);
  }

 private:
  net::IoThreads threads_;
  PeerClient client_;
};

}  // namespace etcdpp::server
