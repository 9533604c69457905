#pragma once

#include <deque>
#include <memory>
#include <string>
#include <unordered_map>

#include <etcdpp/api/lease/lease_rights.h>
#include <etcdpp/member/ports/lessors.h>
#include <etcdpp/member/ports/memory_budget.h>
#include <etcdpp/member/ports/reader_pool.h>
#include <etcdpp/net/grpc_call.h>
#include <etcdpp/net/io_thread.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// Answers with lists of any length that the lessor keeps: the keys of a lease, and all leases.
///
/// A short list is answered at once. Long ones are made one after the other: tasks gather a list in slices, with other
/// tasks between them; the `reader` thread sorts and encodes it. Encoded answers share a memory budget
/// until their clients have taken them. If a client hardly reads while others wait for memory, its answer is dropped, and the
/// call ends with a status that says so.
///
/// Threads: the answer_ functions are for tasks of the task loop. Bound: each waiting list is an open RPC.
class LeaseLists {
 public:
  LeaseLists(const Lessors& lessors, ReaderPool& readers, const MemberState& member) : lessors_(lessors), readers_(readers), member_(member) {}
  /// Before the first call: an I/O thread, whose timers are needed.
  void add_thread(net::IoThread& thread) { threads_[&thread] = &thread; }

  /// Adds the lease's keys to `response`, and sends it. The call is refused unless the caller may read all of them.
  void answer_with_keys(net::CallRef call, const etcdserverpb::LeaseTimeToLiveResponse& response, LeaseRights rights);
  /// Adds all leases to `response`, and sends it. The call is refused unless the caller may read all keys of all of them.
  void answer_with_leases(net::CallRef call, const etcdserverpb::LeaseLeasesResponse& response, LeaseRights rights);

 private:
  /// What a task gathers at a time: about a tenth of a millisecond.
  static constexpr std::size_t kSlice = 500;
  static constexpr std::size_t kSliceBytes = 64 << 10;

  class List;
  class Keys;
  class Leases;
  class Producer;
  struct Job {
    net::CallRef call;
    std::unique_ptr<List> list;
    std::string answer;
  };

  void answer(net::CallRef call, std::unique_ptr<List> list, bool is_long);
  /// Takes the next slice. The result is false if that was the last one, or the reason to refuse the call.
  base::Result<bool> gather_slice(List& list);
  void start_next();
  void gather(std::shared_ptr<Job> job);
  void encode(std::shared_ptr<Job> job);
  void send(Job& job, MemoryBudget::Share memory);

  const Lessors lessors_;
  ReaderPool& readers_;
  const MemberState& member_;
  std::unordered_map<const net::Executor*, net::IoThread*> threads_;
  MemoryBudget unread_{32u << 20};
  // Only tasks use these.
  std::deque<std::shared_ptr<Job>> waiting_;
  bool busy_ = false;
};

}  // namespace etcdpp::server
