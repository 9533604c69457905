#pragma once

#include <memory>
#include <string_view>

#include <etcdpp/api/call/service.h>
#include <etcdpp/member/ports/key_hasher.h>

namespace etcdpp::server {

class PeerNetwork;
class RepairMonitor;

/// etcdpp.Repair, which etcd does not have. Its requests are empty.
///
/// `etcdppctl member repair` calls Refill. The member compares its keys with those of the others, and has itself
/// refilled only if a majority of the voters agrees against it (peering/key_dispute.h). The metadata `member-id` must
/// name this member. The response is empty. A refusal is FAILED_PRECONDITION, with the reason.
///
/// `etcdppctl status` calls CorruptKeys. Its response is a RangeResponse with the fields of CorruptKeys
/// (peering/corrupt_keys.h): `kvs` has the key and the `mod_revision` of each row, and `version` 1 for a current value;
/// `count` is the number of rows, and `header.revision` the compaction. It is NOT_FOUND if the database is not known to
/// be corrupt, and UNAVAILABLE while the member is still examining it.
class RepairService : public Service {
 public:
  RepairService(const Basics& basics, const Cluster& cluster, Gate& gate, const Storage& storage,
                const KeyHasher& hasher, PeerNetwork& network, RepairMonitor& repairs)
      : Service(basics, cluster, gate), storage_(storage), hasher_(hasher), network_(network), repairs_(repairs) {}
  void add_methods();

 private:
  struct Inquiry;
  using InquiryPtr = std::shared_ptr<Inquiry>;

  void corrupt_keys(net::CallRef call, const Caller& caller, std::string_view message);
  void refill(net::CallRef call, const Caller& caller, std::string_view message);
  /// These are the steps of one comparison. Members may lag or compact, so it is repeated a few times if undecided.
  void ask_for_positions(const InquiryPtr& inquiry);
  void ask_for_common_revision(const InquiryPtr& inquiry);
  void hash_own_keys(const InquiryPtr& inquiry);
  void judge(const InquiryPtr& inquiry);

  const Storage storage_;
  const KeyHasher& hasher_;
  PeerNetwork& network_;
  RepairMonitor& repairs_;
};

}  // namespace etcdpp::server
