#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "context.h"
#include "url_picker.h"

namespace etcdpp::transport {

/// What the connections to one peer have in common: its id, its URLs, and whether it is active. Each success of any connection makes
/// it active, and each failure inactive, as in etcd.
class PeerLink {
 public:
  PeerLink(Context& shared, raft::NodeId peer, std::vector<std::string> peer_urls);
  ~PeerLink();
  PeerLink(const PeerLink&) = delete;
  PeerLink& operator=(const PeerLink&) = delete;

  Context& context;
  const raft::NodeId id;
  UrlPicker urls;
  /// Called when a stream from the peer or to it has begun, and when one has ended.
  std::function<void()> on_stream_opened = [] {};
  std::function<void()> on_stream_lost = [] {};

  void succeeded();
  /// The peer's process has given a sign of life.
  void heard();
  /// Notes why no stream can be opened at the peer, or that one is open.
  void note(std::optional<Obstacle> obstacle);
  bool active() const { return active_; }
  /// `what` is the connection, such as "stream Message", and `why` is the error.
  void failed(std::string_view what, std::string_view why);
  /// The peer has answered a request with an error. This logs it once until it answers differently, and stops the member if it was
  /// removed from the cluster. Only an answer that is `of_cluster` (is_of_cluster()) can say that.
  void refused(std::string_view what, unsigned status, std::string_view text, bool of_cluster);

 private:
  bool active_ = false;
  bool told_of_other_cluster_ = false;
  std::string last_refusal_;
};

}  // namespace etcdpp::transport
