#include <etcdpp/peering/shadow/shadow.h>

#include <algorithm>
#include <utility>

#include <etcdpp/base/temporary.h>
#include <etcdpp/member/member.h>
#include <etcdpp/mvcc/hash_kv.h>
#include <etcdpp/peering/corruption_checks.h>
#include <etcdpp/peering/peer_network.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {
namespace {

constexpr base::Duration kShadowPollInterval = std::chrono::seconds(1);
constexpr base::Duration kVoterVersionInterval = std::chrono::seconds(2);
/// The time for the voters to apply what the shadow has applied.
constexpr base::Duration kVoterLagAllowance = std::chrono::milliseconds(250);
constexpr std::uint64_t kMaxBytesToHashOnVoter = 100'000'000;
/// If a shadow has no match yet, it repeats its first rounds without waiting for the interval.
constexpr std::size_t kQuickShadowRounds = 3;

std::string shadow_record_path(const config::Config& config) {
  return config.member_dir() + "/SHADOW";
}

ShadowRecord load_shadow_record(base::Env& env, const Member& member) {
  constexpr std::size_t kMaxRecordBytes = 256;
  const auto file = env.open(shadow_record_path(member.config()), base::OpenMode::kReadOnly);
  std::string text(kMaxRecordBytes, '\0');
  text.resize(file ? (*file)->read_at(0, text.data(), text.size()).value_or(0) : 0);
  std::optional<ShadowRecord> stored = decode_shadow_record(text);
  if (!stored || stored->member_id != member.state().member_id) return {.member_id = member.state().member_id};
  if (!member.state().diverged) stored->differing_revision = 0;
  return *stored;
}

base::Result<> store_shadow_record(base::Env& env, const std::string& path, const ShadowRecord& record) {
  ETCDPP_ASSIGN(base::TemporaryFile file, base::TemporaryFile::create(env, path, ".tmp"));
  ETCDPP_TRY(file.file().write_at(0, encode_shadow_record(record)));
  return file.publish_over(path);
}

}  // namespace

Shadow::Shadow(Member& member, PeerNetwork& network, base::Env& env, std::function<void()> on_difference)
    : member_(member),
      network_(network),
      env_(env),
      on_difference_(std::move(on_difference)),
      term_at_start_(member.raft_loop().raft().term()),
      record_(load_shadow_record(env, member)) {}

base::Result<> Shadow::start() {
  return thread_.start([this] { run(); });
}

bool Shadow::admits_incoming(raft::Message& message) {
  const raft::Term term = std::max<raft::Term>(term_at_start_, member_.state().term.load());
  return !member_.state().shadow || filter_.admits_incoming(message, term, member_.clock().now());
}

bool Shadow::admits_outgoing(const raft::Message& message) {
  const MemberState& state = member_.state();
  return !state.shadow || filter_.admits_outgoing(message, state.disk.load().stalled(), member_.clock().now());
}

Version Shadow::version() const {
  const auto facts = member_.facts();
  const std::lock_guard lock(mutex_);
  return offered_version(oldest_voter_.text(), facts->membership.cluster_version());
}

ShadowRecord Shadow::record() const {
  const std::lock_guard lock(mutex_);
  return record_;
}

std::optional<ShadowRecord> Shadow::difference() const {
  if (!member_.state().diverged) return std::nullopt;
  const ShadowRecord found = record();
  return member_.state().shadow || found.differing_revision != 0 ? std::optional(found) : std::nullopt;
}

void Shadow::run() {
  const MemberState& state = member_.state();
  const base::Clock& clock = member_.clock();
  base::Instant next_versions{};
  std::optional<base::Instant> last_round;
  while (state.shadow) {
    if (!thread_.sleep(kShadowPollInterval)) return;
    if (!state.published) continue;
    if (clock.now() >= next_versions) {
      follow_versions();
      next_versions = clock.now() + kVoterVersionInterval;
    }
    const bool due = !last_round || clock.now() - *last_round >= member_.config().shadow_compare_interval ||
                     (round_ < kQuickShadowRounds && record().matches == 0);
    if (!due || state.diverged || !state.has_leader() || state.disk.load().stalled()) continue;
    compare_compactions();
    if (!state.diverged) compare_current_keys();
    ++round_;
    last_round = clock.now();
  }
  member_.basics().logger.warn(
      "this member was promoted, so it is a voter and no longer a shadow. The quorum now depends on it. To keep it, "
      "drop --shadow at its next start; otherwise run `etcdppctl member remove`",
      {{"local-member-id", base::hex(state.member_id)}});
}

void Shadow::follow_versions() {
  const auto versions = thread_.await<MemberVersions>(
      [this](Done<MemberVersions> done) { network_.versions(voters_in_turn(), std::move(done)); });
  if (!versions) return;
  Version oldest = own_version();
  for (const auto& [id, reported] : *versions) oldest = std::min(oldest, reported.value_or(kEtcd35));
  const std::lock_guard lock(mutex_);
  oldest_voter_ = oldest;
  std::erase_if(dissenters_, [&versions](raft::NodeId id) { return !versions->contains(id); });
}

void Shadow::compare_compactions() {
  // A voter that lacks the hash of the newest compaction would read all its keys. For an older one, it just refuses.
  std::vector<mvcc::KeyValueHash> hashes = member_.views().hashes().all();
  std::erase_if(hashes, [this](const mvcc::KeyValueHash& hash) {
    return hash.revision <= compared_compaction_ || hash.revision >= member_.views().compact_revision();
  });
  if (hashes.empty() || !thread_.sleep(kVoterLagAllowance)) return;
  for (const mvcc::KeyValueHash& hash : hashes)
    if (!member_.state().diverged && compare({.hash = hash})) compared_compaction_ = hash.revision;
}

void Shadow::compare_current_keys() {
  only_compactions_ = member_.storage().sizes().live > kMaxBytesToHashOnVoter;
  if (only_compactions_) return;
  if (!undecided_ || undecided_->hash.compact_revision != member_.views().compact_revision()) {
    const base::Result<Sample> sample = hash_current_keys();
    if (!sample) member_.failure().note_failed_read(sample.error());
    if (!sample || !thread_.sleep(kVoterLagAllowance)) return;
    undecided_ = *sample;
  }
  if (compare(*undecided_) || undecided_->hash.revision == undecided_->hash.compact_revision) undecided_.reset();
}

base::Result<Shadow::Sample> Shadow::hash_current_keys() {
  const std::uint64_t index = member_.views().applied_index();
  mvcc::HashKv hash(member_.views(), 0);
  ETCDPP_ASSIGN(bool done, hash.start());
  while (!done) {
    if (!thread_.sleep({})) return base::Error(Errc::kStopped);
    ETCDPP_ASSIGN(done, hash.step());
  }
  return Sample{hash.result(), index};
}

std::vector<raft::NodeId> Shadow::voters_in_turn() const {
  std::vector<raft::NodeId> voters = member_.facts()->membership.conf_state().voters;
  if (voters.empty()) return voters;
  std::ranges::rotate(voters, voters.begin() + static_cast<std::ptrdiff_t>(round_ % voters.size()));
  const raft::NodeId leader = member_.state().leader;
  if (std::erase(voters, leader) != 0) voters.push_back(leader);
  return voters;
}

ShadowComparison Shadow::ask_voters(const mvcc::KeyValueHash& own) {
  const base::Duration timeout = hash_patience(member_.config(), member_.storage());
  // For the compacted revision itself, a voter would return the hash from before the compaction. 0 asks for its
  // current revision, which is the same one in an idle cluster.
  const std::int64_t revision = own.revision == own.compact_revision ? 0 : own.revision;
  const auto ask = [&](raft::NodeId id) -> std::optional<std::uint32_t> {
    // After a new compaction, each voter would read all its keys for a hash that cannot be compared.
    const std::int64_t compacted = member_.views().compact_revision();
    if (!thread_.sleep({}) || (own.revision >= compacted && own.compact_revision != compacted)) return std::nullopt;
    if (revision == 0 && member_.views().revision() != own.revision) return std::nullopt;
    const auto answer = thread_.await<PeerAnswer>(
        [&](Done<PeerAnswer> done) { network_.ask(id, hash_question(revision), timeout, std::move(done)); });
    if (const auto why = why_not_comparable(own, answer ? &*answer : nullptr)) {
      member_.basics().logger.info("a voter has no hash to compare",
                                   {{"remote-peer-id", base::hex(id)}, {"revision", own.revision}, {"reason", *why}});
      return std::nullopt;
    }
    if (!answer->is_of_cluster(member_.state().cluster_id)) return std::nullopt;
    const PeerHash theirs = *read_hash(*answer);
    if (revision == 0 && theirs.current_revision != own.revision) return std::nullopt;
    return theirs.of_keys.hash;
  };
  return compare_with_voters(own.hash, voters_in_turn(), ask);
}

bool Shadow::compare(const Sample& sample) {
  const mvcc::KeyValueHash& own = sample.hash;
  ShadowComparison comparison = ask_voters(own);
  // While etcd compacts a store without live keys, its hash changes. So a difference must be seen twice.
  if (comparison.verdict == ShadowComparison::Verdict::kDifference) {
    if (!thread_.sleep(kShadowPollInterval) || ask_voters(own).hashes != comparison.hashes) return false;
  }
  note_dissent(own, comparison);
  if (comparison.verdict == ShadowComparison::Verdict::kUndecided) return false;

  ShadowRecord updated = record();
  if (comparison.verdict == ShadowComparison::Verdict::kDifference) {
    updated.differing_revision = own.revision;
    // The hash of a compaction includes rows that were gone when a later revision matched.
    if (own.revision < updated.matched_revision) {
      updated.matched_revision = std::max<std::int64_t>(own.compact_revision, 0);
      updated.first_matched_revision = std::min(updated.first_matched_revision, updated.matched_revision);
      updated.matched_index = 0;
    }
    save(updated);
    member_.set_diverged();
    on_difference_();
    return true;
  }
  if (updated.matches++ == 0) updated.first_matched_revision = own.revision;
  updated.matched_revision = std::max(updated.matched_revision, own.revision);
  updated.matched_index = std::max(updated.matched_index, sample.index);
  updated.matched_milliseconds = member_.clock().wall_milliseconds();
  save(updated);
  return true;
}

void Shadow::note_dissent(const mvcc::KeyValueHash& own, const ShadowComparison& comparison) {
  for (const auto& [id, hash] : comparison.hashes) {
    if (hash != own.hash)
      member_.basics().logger.error("the hash of a voter differs from the shadow's; see `etcdppctl shadow report`",
                                    {{"remote-peer-id", base::hex(id)},
                                     {"revision", own.revision},
                                     {"compact-revision", own.compact_revision},
                                     {"voter-hash", std::uint64_t{hash}},
                                     {"shadow-hash", std::uint64_t{own.hash}}});
    const std::lock_guard lock(mutex_);
    dissenters_.erase(id);
    if (hash != own.hash && comparison.verdict != ShadowComparison::Verdict::kDifference) dissenters_.insert(id);
  }
}

void Shadow::save(const ShadowRecord& updated) {
  if (const auto stored = store_shadow_record(env_, shadow_record_path(member_.config()), updated); !stored)
    member_.basics().logger.warn("failed to save the result of a comparison; check the disk of the data directory",
                                 {{"error", stored.error().message()}});
  const std::lock_guard lock(mutex_);
  record_ = updated;
}

void Shadow::collect(Families& families) const {
  const bool shadowing = member_.state().shadow;
  const std::lock_guard lock(mutex_);
  families.gauge("etcdpp_shadow", "1 while this member is a shadow, and 0 after its promotion.", shadowing ? 1 : 0);
  families.counter("etcdpp_shadow_matches_total", "Comparisons in which the shadow had the same keys as the voters.",
                   static_cast<double>(record_.matches));
  families.gauge("etcdpp_shadow_first_matched_revision", "The revision of the shadow's first match, or 0.",
                 static_cast<double>(record_.first_matched_revision));
  families.gauge("etcdpp_shadow_matched_revision", "The newest revision at which the shadow matched, or 0.",
                 static_cast<double>(record_.matched_revision));
  families.gauge("etcdpp_shadow_matched_timestamp_seconds", "Time of the shadow's last match, or 0.",
                 static_cast<double>(record_.matched_milliseconds) / 1000);
  families.gauge("etcdpp_shadow_differing_revision",
                 "The revision at which a quorum had another hash than the shadow, or 0.",
                 static_cast<double>(record_.differing_revision));
  families.gauge("etcdpp_shadow_dissenting_voters",
                 "Voters whose latest hash matched neither the shadow's nor a quorum's.",
                 static_cast<double>(dissenters_.size()));
  families.gauge("etcdpp_shadow_compares_only_compactions",
                 "1 if the database is too large to have a voter hash its current keys.", only_compactions_ ? 1 : 0);
}

}  // namespace etcdpp::server
