#include <etcdpp/member/loops/succession.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include <etcdpp/base/bytes.h>

namespace etcdpp::server {

namespace {

/// These times are those of a quick network. The measured delays are added to them.
constexpr base::Duration kTurn = std::chrono::milliseconds(30);
constexpr base::Duration kPreVoting = std::chrono::milliseconds(100);
/// A new attempt cancels an election, so it must wait for the syncs of a vote, also on a disk that has just become
/// slow.
constexpr base::Duration kVoting = std::chrono::milliseconds(300);
/// A vote syncs the log, and then both copies of the promises.
constexpr int kSyncsOfVote = 3;

}  // namespace

base::Instant Succession::begin(base::Instant now, base::Duration sync) {
  const raft::Status status = raft_.status();
  const raft::NodeId ended = status.soft_state.lead;
  base::Duration round_trip{};
  int earlier = 0;
  for (const raft::NodeId voter : status.conf_state.voters) {
    if (voter == status.id || (voter != ended && !peers_.active_since(voter))) continue;
    round_trip = std::max(round_trip, std::min(peers_.round_trip(voter), election_timeout_));
    if (voter != ended && voter < status.id) ++earlier;
  }
  logger_.warn("the process of the leader has ended; electing another one",
               {{"leader", base::hex(ended)}, {"term", raft_.term()}});
  raft_.forget_leader();

  running_ = true;
  votes_ = status.is_voter();
  term_ = raft_.term();
  travel_ = 2 * (round_trip + sync);
  const base::Duration votes_travel = 2 * (round_trip + kSyncsOfVote * sync);
  voting_ = kVoting + votes_travel;
  next_attempt_ = now + earlier * (kTurn + round_trip);
  quiet_until_ = {};
  until_ = now + election_timeout_ + votes_travel;
  for (EarlyRequest& early : std::exchange(early_requests_, {})) {
    // A candidate that still tries would have repeated an older request.
    if (early.arrived + kPreVoting + travel_ < now || !weigh_rival(early.message, now)) continue;
    static_cast<void>(raft_.step(std::move(early.message)).has_value());
  }
  return until_;
}

bool Succession::admits(const raft::Message& message, base::Instant now) {
  switch (message.type) {
    // Members of an earlier release send this, also when a proxy has misled them.
    case raft::MessageType::kForgetLeader:
      return false;
    // This withdraws a request of this member, after it has given way to another one.
    case raft::MessageType::kPreVoteResp:
      return !under_way() || message.reject || now >= quiet_until_;
    case raft::MessageType::kPreVote:
      if (under_way()) return weigh_rival(message, now);
      if (early_requests_.size() == kMaxEarlyRequests) early_requests_.pop_front();
      early_requests_.push_back({{.type = message.type,
                                  .to = message.to,
                                  .from = message.from,
                                  .term = message.term,
                                  .log_term = message.log_term,
                                  .index = message.index},
                                 now});
      return true;
    default:
      return true;
  }
}

bool Succession::weigh_rival(const raft::Message& request, base::Instant now) {
  if (request.term <= raft_.term()) return true;  // raft refuses it
  const bool free = now >= quiet_until_;
  const raft::Role role = raft_.soft_state().role;
  const auto order = std::pair(request.log_term, request.index) <=> raft_.last_entry();
  if (order < 0) {
    if (free && role == raft::Role::kFollower) next_attempt_ = now;
    return true;  // raft refuses it
  }
  if (order == 0 && request.from > request.to && free && role == raft::Role::kPreCandidate) return false;
  keep_quiet_until(now + kPreVoting + travel_);
  return true;
}

void Succession::keep_quiet_until(base::Instant time) {
  quiet_until_ = std::max(quiet_until_, time);
  next_attempt_ = std::max(next_attempt_, quiet_until_);
}

bool Succession::step(base::Instant now) {
  running_ = under_way() && now < until_;
  if (!running_ || !votes_) return false;
  if (std::exchange(term_, raft_.term()) != raft_.term()) keep_quiet_until(now + std::exchange(voting_, 2 * voting_));
  const bool due = now >= next_attempt_;
  if (due) {
    raft_.campaign_with_pre_vote();
    next_attempt_ = now + kPreVoting + travel_;
  }
  return due;
}

std::optional<base::Instant> Succession::take_alarm() {
  if (!running_ || !votes_ || std::exchange(alarm_, next_attempt_) == next_attempt_) return std::nullopt;
  return alarm_;
}

}  // namespace etcdpp::server
