#pragma once

#include <algorithm>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/transport/errc.h>

namespace etcdpp::server {

/// Decides which Raft messages pass between this member and the others. A drop is safe, because Raft retries.
///
/// Threads: admits_outgoing() runs in any, and the rest in the I/O thread of the peer port.
class MessageFilter {
 public:
  virtual ~MessageFilter() = default;
  /// The filter may change the message. If it returns false, it may also store the message to deliver it later.
  virtual bool admits_incoming(raft::Message& message) = 0;
  virtual bool admits_outgoing(const raft::Message& /*message*/) { return true; }
  /// Whether the database that follows this MsgSnap may arrive. The sender gets the error.
  virtual base::Result<> admit_snapshot(raft::Message& message) {
    return admits_incoming(message) ? base::Result<>() : base::Error(transport::Errc::kOverloaded);
  }
  /// A peer reports that this ID was removed. Returns false if the member must not simply stop for that.
  virtual bool admits_removal() { return true; }
};

/// The filters of a member. A message passes only if each admits it, and no filter sees one that an earlier filter has
/// refused. Add them before the network starts, and keep them until it has stopped.
class MessageFilters final : public MessageFilter {
 public:
  void add(MessageFilter& filter) { filters_.push_back(&filter); }

  bool admits_incoming(raft::Message& message) override {
    return std::ranges::all_of(filters_, [&](MessageFilter* filter) { return filter->admits_incoming(message); });
  }
  bool admits_outgoing(const raft::Message& message) override {
    return std::ranges::all_of(filters_, [&](MessageFilter* filter) { return filter->admits_outgoing(message); });
  }
  base::Result<> admit_snapshot(raft::Message& message) override {
    for (MessageFilter* filter : filters_) ETCDPP_TRY(filter->admit_snapshot(message));
    return {};
  }
  bool admits_removal() override { return std::ranges::all_of(filters_, &MessageFilter::admits_removal); }

 private:
  std::vector<MessageFilter*> filters_;
};

}  // namespace etcdpp::server
