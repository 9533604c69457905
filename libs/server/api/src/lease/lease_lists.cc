#include <etcdpp/api/lease/lease_lists.h>

#include <algorithm>
#include <cstring>
#include <expected>
#include <optional>
#include <utility>
#include <vector>

#include <etcdpp/api/call/status_map.h>
#include <etcdpp/lease/lessor.h>
#include <etcdpp/proto/wire.h>
#include <etcdpp/state/errc.h>

#include "kv/long_reply.h"

namespace etcdpp::server {

class LeaseLists::List {
 public:
  explicit List(LeaseRights of_caller) : rights(std::move(of_caller)) {}
  virtual ~List() = default;
  /// Takes the next slice. False: that was the last one. An error: the caller may not have the list.
  virtual base::Result<bool> gather(SharedLessor& lessor) = 0;
  /// The whole response in wire form.
  virtual std::string encode() = 0;

  const LeaseRights rights;
};

class LeaseLists::Keys final : public List {
 public:
  Keys(const etcdserverpb::LeaseTimeToLiveResponse& response, std::size_t count, LeaseRights of_caller)
      : List(std::move(of_caller)), id_(response.id()), left_(count), head_(response.SerializeAsString()) {}

  /// A few long keys make a long list, too.
  bool exceeds_slice(SharedLessor& lessor) && { return gather(lessor).value_or(false) || bytes_ > kSliceBytes; }

 private:
  base::Result<bool> gather(SharedLessor& lessor) override {
    keys_.reserve(keys_.size() + left_);
    const std::size_t most_keys = keys_.size() + kSlice, most_bytes = bytes_ + kSliceBytes;
    while (left_ > 0 && keys_.size() < most_keys && bytes_ < most_bytes) {
      const std::size_t known = keys_.size();
      lessor->next_keys(id_, left_, 1, keys_);
      if (keys_.size() == known) continue;
      ETCDPP_TRY(rights.check(keys_.back()));
      bytes_ += keys_.back().size();
    }
    return left_ > 0;
  }
  std::string encode() override {
    std::sort(keys_.begin(), keys_.end());
    keys_.erase(std::unique(keys_.begin(), keys_.end()), keys_.end());
    std::size_t size = head_.size();
    for (const base::Bytes& key : keys_) size += 1 + proto::kMaxVarintSize + key.size();
    std::string out = std::move(head_);
    out.reserve(size);
    for (const base::Bytes& key : keys_) {
      out += proto::tag_byte(etcdserverpb::LeaseTimeToLiveResponse::kKeysFieldNumber, proto::WireType::kBytes);
      proto::append_varint(key.size(), out);
      out += key;
    }
    return out;
  }

  const lease::LeaseId id_;
  std::size_t left_;
  std::string head_;
  std::vector<base::Bytes> keys_;
  std::size_t bytes_ = 0;  // of keys_
};

class LeaseLists::Leases final : public List {
 public:
  Leases(const etcdserverpb::LeaseLeasesResponse& response, LeaseRights of_caller) : List(std::move(of_caller)), response_(response) {}

 private:
  base::Result<bool> gather(SharedLessor& lessor) override {
    if (walking_) return (walking_ = lessor->next_leases(walk_, kSlice)) || rights.limited();
    for (std::size_t budget = kSlice; judged_ < walk_.leases.size(); --budget) {
      ETCDPP_ASSIGN(const bool more, rights.check_slice(lessor, walk_.leases[judged_].id, keys_left_, budget));
      if (more) return true;
      ++judged_;
      keys_left_.reset();
      if (budget == 0) return true;
    }
    return false;
  }
  std::string encode() override {
    std::sort(walk_.leases.begin(), walk_.leases.end());
    std::string out = response_.SerializeAsString();
    for (const auto& [time, id] : walk_.leases) {
      // Each is a LeaseStatus, which has one field. No lease has the id 0.
      std::string status(1, proto::tag_byte(etcdserverpb::LeaseStatus::kIDFieldNumber, proto::WireType::kVarint));
      proto::append_varint(static_cast<std::uint64_t>(id), status);
      out += proto::tag_byte(etcdserverpb::LeaseLeasesResponse::kLeasesFieldNumber, proto::WireType::kBytes);
      out += static_cast<char>(status.size());
      out += status;
    }
    return out;
  }

  const etcdserverpb::LeaseLeasesResponse response_;
  lease::Lessor::LeaseWalk walk_;
  bool walking_ = true;
  // After the walk, the keys of each lease are judged.
  std::size_t judged_ = 0;
  std::optional<std::size_t> keys_left_;
};

/// Hands an answer out as its client takes it. In the call's thread.
class LeaseLists::Producer final : public net::MessageProducer, private net::Timer {
  static constexpr base::Duration kLookInterval = std::chrono::seconds(1);
  /// An answer that would take more than so many intervals to be read is in the way of others.
  static constexpr std::size_t kMostIntervals = 30;

 public:
  Producer(std::string answer, MemoryBudget& budget, MemoryBudget::Share memory, net::IoThread& thread)
      : answer_(std::move(answer)), budget_(budget), memory_(std::move(memory)), thread_(thread) {
    thread_.arm(*this, thread_.now() + kLookInterval);
  }

 private:
  std::expected<std::size_t, net::Status> produce(char* out, std::size_t room) override {
    if (dropped_)
      return std::unexpected(net::Status{net::StatusCode::kUnavailable, "the client took its answer too slowly while others waited for the memory"});
    const std::size_t n = std::min(room, answer_.size() - taken_);
    std::memcpy(out, answer_.data() + taken_, n);
    taken_ += n;
    return n;
  }
  std::size_t held_bytes() const override { return answer_.size(); }
  void on_timer() override {
    const std::size_t newly_taken = taken_ - std::exchange(taken_at_last_look_, taken_);
    if (budget_.wanted() && newly_taken * kMostIntervals < answer_.size() - taken_) {
      dropped_ = true;
      std::string().swap(answer_);  // an assignment would keep the memory
      memory_ = MemoryBudget::Share();
      return;
    }
    thread_.arm(*this, thread_.now() + kLookInterval);
  }

  std::string answer_;
  std::size_t taken_ = 0, taken_at_last_look_ = 0;
  bool dropped_ = false;
  MemoryBudget& budget_;
  MemoryBudget::Share memory_;
  net::IoThread& thread_;
};

void LeaseLists::answer_with_keys(net::CallRef call, const etcdserverpb::LeaseTimeToLiveResponse& response, LeaseRights rights) {
  const std::size_t count = lessors_.lessor()->count_keys(response.id());
  const bool is_long = count > kSlice || Keys(response, count, rights).exceeds_slice(lessors_.lessor());
  answer(std::move(call), std::make_unique<Keys>(response, count, std::move(rights)), is_long);
}

void LeaseLists::answer_with_leases(net::CallRef call, const etcdserverpb::LeaseLeasesResponse& response, LeaseRights rights) {
  // The lessor is locked until the end of the expression that asks it, and answer() asks it again.
  const std::size_t count = lessors_.lessor()->size();
  const std::size_t keys = rights.limited() ? lessors_.lessor()->attached_keys() : 0;
  answer(std::move(call), std::make_unique<Leases>(response, std::move(rights)), count + keys > kSlice);
}

base::Result<bool> LeaseLists::gather_slice(List& list) {
  ETCDPP_ASSIGN(const bool more, list.gather(lessors_.lessor()));
  if (!more) ETCDPP_TRY(list.rights.check_unchanged(member_));
  return more;
}

void LeaseLists::answer(net::CallRef call, std::unique_ptr<List> list, bool is_long) {
  if (is_long) {
    waiting_.push_back(std::make_shared<Job>(std::move(call), std::move(list), std::string()));
    if (!busy_) start_next();
    return;
  }
  base::Result<bool> more = true;
  while (more && *more) more = gather_slice(*list);
  net::Executor& home = call->executor();
  if (!more) return lessors_.tasks().answers().add(&home, [call = std::move(call), status = status_of(more.error())] { call->finish(status); });
  lessors_.tasks().answers().add(&home, [call = std::move(call), answer = list->encode()]() mutable { call->reply(std::move(answer)); });
}

void LeaseLists::start_next() {
  busy_ = !waiting_.empty();
  if (!busy_) return;
  std::shared_ptr<Job> job = std::move(waiting_.front());
  waiting_.pop_front();
  // Only its own thread knows whether the client still waits.
  net::Executor& home = job->call->executor();
  home.post([this, job = std::move(job)]() mutable {
    if (job->call->done()) return lessors_.post([this] { start_next(); });
    lessors_.post([this, job = std::move(job)]() mutable { gather(std::move(job)); });
  });
}

void LeaseLists::gather(std::shared_ptr<Job> job) {
  const base::Result<bool> more = gather_slice(*job->list);
  if (more && *more)
    return lessors_.tasks().post([this, job = std::move(job)]() mutable { gather(std::move(job)); });
  if (more && readers_.run([this, job] { encode(job); })) return;
  const net::Status status = status_of(more ? base::Error(Errc::kTooManyRequests) : more.error());
  lessors_.tasks().answers().add(&job->call->executor(), [job, status] { job->call->finish(status); });
  start_next();
}

void LeaseLists::encode(std::shared_ptr<Job> job) {
  job->answer = job->list->encode();
  job->list.reset();
  const std::size_t bytes = job->answer.size();
  unread_.acquire(bytes, [this, job = std::move(job)](MemoryBudget::Share memory) mutable {
    lessors_.post([this] { start_next(); });
    net::Executor& home = job->call->executor();
    home.post([this, job = std::move(job), memory = std::move(memory)]() mutable { send(*job, std::move(memory)); });
  });
}

void LeaseLists::send(Job& job, MemoryBudget::Share memory) {
  const std::size_t length = job.answer.size();
  if (length > kLargestMessage) return job.call->finish(too_large(length));
  net::IoThread& thread = *threads_.at(&job.call->executor());
  job.call->send_large(length, std::make_unique<Producer>(std::move(job.answer), unread_, std::move(memory), thread));
  job.call->finish(net::StatusCode::kOk);
}

}  // namespace etcdpp::server
