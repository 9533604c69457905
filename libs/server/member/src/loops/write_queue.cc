#include <etcdpp/member/loops/write_queue.h>

#include <algorithm>
#include <utility>

#include <etcdpp/state/errc.h>
#include <etcdpp/state/member_state.h>

namespace etcdpp::server {

WriteQueue::WriteQueue(const AdmissionLimits& limits, base::Duration election_timeout, Ports ports)
    : ports_(std::move(ports)), admission_(limits, election_timeout) {}

std::shared_ptr<QueuedWrite> WriteQueue::add(PendingProposal proposal, const WriteOptions& options) {
  const base::Instant now = proposal.waiter.proposed_at;
  std::shared_ptr<QueuedWrite> handle;
  AnswerBatch answers;
  {
    const std::lock_guard lock(mutex_);
    if (const auto permit = admission_.try_admit(options.connection, proposal.payload.size(), now)) {
      attach(*permit, proposal);
    } else {
      handle = enqueue(std::exchange(proposal, {}), options);
      dispatch(now, answers);
    }
  }
  if (handle) {
    deliver(answers);
  } else if (const auto submitted = ports_.submit(proposal); !submitted) {
    proposal.waiter.done(submitted.error());
  }
  return handle;
}

std::shared_ptr<QueuedWrite> WriteQueue::enqueue(PendingProposal proposal, const WriteOptions& options) {
  auto handle = std::make_shared<QueuedWrite>();
  handle->abandoned = options.abandoned ? options.abandoned : std::make_shared<std::atomic<bool>>(false);
  const base::Instant deadline = std::min(options.deadline, proposal.waiter.deadline);
  const Admission::Ticket ticket =
      admission_.enqueue(options.connection, proposal.payload.size(), deadline, proposal.waiter.proposed_at);
  entries_.emplace(ticket, Entry{std::move(proposal), deadline, handle});
  ++totals_.delayed;
  return handle;
}

void WriteQueue::attach(const Admission::Permit& permit, PendingProposal& proposal) {
  Waiter& waiter = proposal.waiter;
  if (waiter.kept_until <= permit.admitted_at) {
    waiter.done = [this, permit, done = std::move(waiter.done)](base::Result<ResponseMessage> result) mutable {
      on_answer(permit, result.has_value());
      done(std::move(result));
    };
    return;
  }
  patient_permits_.emplace(proposal.id, PatientPermit{permit, waiter.deadline});
  waiter.done = [this, id = proposal.id, done = std::move(waiter.done)](base::Result<ResponseMessage> result) mutable {
    on_patient_answer(id, result.has_value());
    done(std::move(result));
  };
}

void WriteQueue::on_answer(const Admission::Permit& permit, bool applied) {
  const base::Instant now = ports_.clock.now();
  AnswerBatch answers;
  {
    const std::lock_guard lock(mutex_);
    admission_.release(permit, applied, now);
    if (entries_.empty()) return;
    dispatch(now, answers);
  }
  deliver(answers);
}

void WriteQueue::on_patient_answer(std::uint64_t id, bool applied) {
  Admission::Permit permit;
  {
    const std::lock_guard lock(mutex_);
    const auto found = patient_permits_.find(id);
    if (found == patient_permits_.end()) return;
    permit = found->second.permit;
    patient_permits_.erase(found);
  }
  on_answer(permit, applied);
}

void WriteQueue::dispatch(base::Instant now, AnswerBatch& answers) {
  while (stopped_ && !entries_.empty()) {
    const Admission::Ticket ticket = entries_.begin()->first;
    admission_.withdraw(ticket);
    answers.answer(dequeue(ticket, /*admitted=*/false, now, answers).proposal.waiter, base::Error(Errc::kStopped));
  }
  while (const auto decision = admission_.next(now)) {
    const bool has_permit = decision->verdict == Admission::Verdict::kAdmit;
    const bool admitted = has_permit && !entries_.at(decision->ticket).handle->abandoned->load();
    Entry entry = dequeue(decision->ticket, admitted, now, answers);
    if (admitted) {
      attach(decision->permit, entry.proposal);
      entry.proposal.waiter.proposed_at = ports_.clock.now();
      // This happens under the mutex, so that the next write of the connection cannot overtake it.
      if (const auto submitted = ports_.submit(entry.proposal); !submitted)
        answers.answer(std::move(entry.proposal.waiter), submitted.error());
    } else if (decision->verdict == Admission::Verdict::kRefuse) {
      ++totals_.refused;
      answers.answer(std::move(entry.proposal.waiter), base::Error(Errc::kTooManyRequests));
    } else {
      if (has_permit) admission_.release(decision->permit, /*applied=*/false, now);
      drop(std::move(entry), answers);
    }
  }
}

WriteQueue::Entry WriteQueue::dequeue(Admission::Ticket ticket, bool admitted, base::Instant now,
                                      AnswerBatch& answers) {
  Entry entry = std::move(entries_.at(ticket));
  entries_.erase(ticket);
  // Each thread reads the clock before it gets the mutex, so `now` may be slightly before the arrival.
  totals_.waited += std::max<base::Duration>(now - entry.proposal.waiter.proposed_at, base::Duration::zero());
  answers.add(entry.proposal.waiter.home, [handle = entry.handle, admitted] {
    if (auto callback = std::exchange(handle->on_dequeued, nullptr)) callback(admitted);
  });
  return entry;
}

void WriteQueue::drop(Entry entry, AnswerBatch& answers) {
  ++totals_.dropped;
  Waiter& waiter = entry.proposal.waiter;
  if (entry.handle->abandoned->load()) return answers.answer(std::move(waiter), base::Error(Errc::kContextCanceled));
  // ProposalTimeouts answers at the deadline, and names the likely cause. An earlier answer would only speed up the
  // retries.
  auto on_timeout = [&member = ports_.member,
                     done = std::move(waiter.done)](base::Result<ResponseMessage> result) mutable {
    // This is the error of a write that has waited for a leader inside raft.
    if (!result && result.error().code != Errc::kStopped && !member.has_leader())
      result = base::Error(Errc::kContextDeadline);
    done(std::move(result));
  };
  ports_.waiters.add(entry.proposal.id, {.done = std::move(on_timeout),
                                         .home = waiter.home,
                                         .deadline = entry.deadline,
                                         .proposed_at = base::Instant::max()});
}

void WriteQueue::deliver(AnswerBatch& answers) const {
  if (answers.empty()) return;
  answers.flush();
  ports_.wake();
}

void WriteQueue::tick(base::Instant now) {
  const base::Instant leader_lost{base::Duration(ports_.member.leader_lost_at.load(std::memory_order_relaxed))};
  AnswerBatch answers;
  {
    const std::lock_guard lock(mutex_);
    for (auto it = entries_.begin(); it != entries_.end();) {
      const auto current = it++;
      if (current->second.deadline > now && !current->second.handle->abandoned->load()) continue;
      admission_.withdraw(current->first);
      drop(dequeue(current->first, /*admitted=*/false, now, answers), answers);
    }
    for (auto it = patient_permits_.begin(); it != patient_permits_.end();) {
      const auto current = it++;
      if (current->second.deadline > now && current->second.permit.admitted_at > leader_lost) continue;
      admission_.release(current->second.permit, /*applied=*/false, now);
      patient_permits_.erase(current);
    }
    dispatch(now, answers);
  }
  deliver(answers);
}

void WriteQueue::stop() {
  AnswerBatch answers;
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    dispatch(ports_.clock.now(), answers);
  }
  answers.flush();
}

WriteQueue::Stats WriteQueue::stats() const {
  const std::lock_guard lock(mutex_);
  Stats result = totals_;
  result.window_bytes = admission_.window_bytes(ports_.clock.now());
  result.in_flight_bytes = admission_.in_flight_bytes();
  result.queued_bytes = admission_.queued_bytes();
  result.queued_writes = entries_.size();
  return result;
}

}  // namespace etcdpp::server
