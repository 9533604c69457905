#pragma once

#include <atomic>

#include <etcdpp/api/call/call_queue.h>
#include <etcdpp/api/call/service.h>
#include <etcdpp/api/maintenance/health_service.h>
#include <etcdpp/api/maintenance/snapshot_sender.h>
#include <etcdpp/member/ports/key_hasher.h>
#include <etcdpp/member/ports/reader_pool.h>

namespace etcdpp::server {

/// etcdserverpb.Maintenance: the status of this member, alarms, hashes, snapshots and the leadership.
class MaintenanceService : public Service {
 public:
  MaintenanceService(const Basics& basics, const Cluster& cluster, Gate& gate, const Storage& storage, ReaderPool& readers, const KeyHasher& hasher, HealthService& health)
      : Service(basics, cluster, gate), storage_(storage), readers_(readers), hasher_(hasher), health_(health), snapshots_(basics, storage) {}
  void add_methods();
  /// Ends the running snapshots. Call it while the I/O threads still run.
  void stop() { snapshots_.stop(); }

  /// Implements --bootstrap-defrag-threshold-megabytes: defragments if that would free as much. The member already
  /// serves clients meanwhile.
  void defragment_at_start();
  /// Copies the database into a new file while the member serves clients, and writes etcd's log lines about it.
  /// Threads: any; `done` runs in the commit loop.
  void begin_defragment(backend::DefragmentDone done);

 private:
  void status(net::CallRef call, const Caller& caller, std::string_view message);
  void alarm(net::CallRef call, const Caller& caller, std::string_view message);
  void snapshot(net::CallRef call, const Caller& caller, std::string_view message);
  void defragment(net::CallRef call, const Caller& caller, std::string_view message);
  void hash(net::CallRef call, const Caller& caller, std::string_view message);
  void begin_hash(net::CallRef call);
  void answer_hash(const std::shared_ptr<net::CallRef>& call, base::Result<std::uint32_t> crc);
  void hash_kv(net::CallRef call, const Caller& caller, std::string_view message);
  void begin_hash_kv(net::CallRef call, std::int64_t revision);
  void move_leader(net::CallRef call, const Caller& caller, std::string_view message);
  void downgrade(net::CallRef call, const Caller& caller, std::string_view message);

  const Storage storage_;
  ReaderPool& readers_;
  const KeyHasher& hasher_;
  HealthService& health_;
  SnapshotSender snapshots_;
  // Hash waits for a commit, which must not hold up HashKV.
  CallQueue hash_calls_, hash_kv_calls_;
  std::atomic<int> defragmenting_{0};
};

}  // namespace etcdpp::server
