#include <etcdpp/state/replay/replay.h>

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include <etcdpp/auth/older_etcd.h>
#include <etcdpp/backend/fresh_database.h>
#include <etcdpp/backend/resident_pages.h>
#include <etcdpp/backend/working_database.h>
#include <etcdpp/bolt/file_writer.h>
#include <etcdpp/exchange/export.h>
#include <etcdpp/exchange/import.h>
#include <etcdpp/proto/v2_request.h>
#include <etcdpp/state/apply/apply_loop.h>
#include <etcdpp/state/entry/entry_decoder.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/failure.h>

namespace etcdpp::server {

namespace {

/// The ids of the working database. The state that is saved does not contain them.
constexpr std::uint64_t kReplayId = 1;

}  // namespace

/// Nobody waits for what the apply loop tells raft.
class NoRaft final : public RaftPort {
 public:
  void conf_change_applied(raft::ConfChange, std::uint64_t) override {}
  void apply_done(std::vector<raft::Message>) override {}
  void answer_later(Waiter, base::Result<ResponseMessage>) override {}
};

/// What an apply loop needs around itself, in the order of the dependencies.
class Replay::State final : public ApplyListener {
 public:
  explicit State(const Options& options) : options_(options) {
    config_.data_dir = options.directory;
    // Compactions do not pause. Otherwise, the rows that are saved would depend on the speed of the machine.
    config_.compaction_sleep_interval = -base::Duration(1);
    member_.member_id = member_.cluster_id = kReplayId;
  }

  base::Result<> open() {
    const AppliedStateOptions state{.config = config_, .env = options_.env, .clock = options_.clock, .logger = base::null_logger(), .cluster_id = kReplayId, .member_id = kReplayId,
                                    .views = views_, .lessor = lessor_, .observer = options_.observer};
    if (options_.database.empty()) {
      ETCDPP_ASSIGN(applied_, AppliedState::open(state));
    } else {
      ETCDPP_ASSIGN(const auto import, exchange::Import::open(options_.env, options_.database));
      ETCDPP_ASSIGN(auto fresh, backend::FreshDatabase::create(database_options(state)));
      // The index is built on the way, so the new file need not be read again.
      mvcc::Restoration keys = begin_restoration(state);
      const auto add = [&](backend::Bucket bucket, base::BytesView key, base::BytesView value) -> base::Result<> {
        if (bucket == backend::Bucket::kKey) ETCDPP_TRY(keys.add(key, value));
        return fresh->add(bucket, key, value);
      };
      ETCDPP_TRY(import->copy_to(add));
      ETCDPP_TRY(fresh->finish());
      fresh.reset();  // releases the lock of the directory
      ETCDPP_ASSIGN(applied_, AppliedState::open_just_written(state, std::move(keys)));
    }
    lessor_.use(applied_->lessor);
    applied_->backend->commit_loop().set_listener({.on_commit = {}, .on_space = [this](bool has_space) { disk_full_ = !has_space; }});
    applied_->store.publish(applied_->opened_index());
    loop_ = std::make_unique<ApplyLoop>(ApplyState(*applied_, {.lessor = lessor_, .quota = quota_, .clock = options_.clock, .logger = base::null_logger(), .metrics = metrics_,
                                                               .comparisons = comparisons_, .local_member_id = kReplayId, .max_learners = kAnyNumber}),
                                        applied_->storage_version,
                                        ApplyLoop::Ports{raft_, waiters_, failure_, member_, *this});
    return {};
  }

  base::Result<> apply(const raft::Entry& entry) {
    if (entry.index <= loop_->applied_index()) return {};
    if (proto::is_v2_probe(entry)) ++skipped_v2_probes_;
    const std::int64_t before = revision();
    raft::Message message;
    message.entries.push_back(entry);
    loop_->commit(std::move(message));
    while (loop_->applied_index() < entry.index) {
      loop_->step();
      if (failure_.failed()) return refused(entry);
      if (std::exchange(commit_due_, false) || loop_->applied_index() < entry.index) ETCDPP_TRY(commit());
    }
    if (revision() == before && older_etcd_may_apply(entry) && disputed_entries_++ == 0) first_disputed_ = entry.index;
    return {};
  }

  std::string older_etcd_warning() const {
    if (disputed_entries_ == 0) return {};
    return fmt::format(
        "An older etcd may have applied entry {}{}, which etcdpp and etcd 3.7 refuse. The keys that such a transaction "
        "writes may differ from those of the cluster, and so may all later revisions and the outcomes of later "
        "transactions. `waldump --index {}` shows it. Prefer a later snapshot or database if you have one.",
        first_disputed_, disputed_entries_ > 1 ? fmt::format(" and {} more", disputed_entries_ - 1) : "",
        first_disputed_);
  }

  std::uint64_t index() const { return loop_->applied_index(); }
  std::int64_t revision() const { return applied_->store.revision(); }
  V2Probes v2_probes() const { return {.stored = count_stored_v2_probes(applied_->store), .skipped = skipped_v2_probes_}; }

  /// Finishes compactions and commits, and begins an export of the result.
  base::Result<std::unique_ptr<exchange::Export>> settle() {
    // An entry that is refused changes nothing, but one that the database has failed on may be half applied.
    if (const auto why = failure_.error(); why && is_database_fault(*why)) return *why;
    for (bool did = true; did;) {
      did = loop_->step();
      did |= applied_->backend->freeze();
      const std::int64_t compacted = applied_->store.compaction().finished_revision();
      ETCDPP_TRY(commit());
      // The next compaction may be waiting.
      did |= compacted != applied_->store.compaction().finished_revision();
    }
    return exchange::Export::begin(applied_->backend->database());
  }

  base::Result<exchange::RowSource> rows() {
    ETCDPP_ASSIGN(const std::shared_ptr<exchange::Export> source, settle());
    const auto read = [source, database = applied_->backend->database()](const exchange::RowSink& sink) -> base::Result<> {
      std::size_t resident = 0;
      for (const backend::Bucket bucket : backend::kBuckets)
        ETCDPP_TRY(source->scan(bucket, [&](base::BytesView key, base::BytesView value) {
          resident += key.size() + value.size();
          if (resident > kMostResidentBytes) {
            backend::release_resident_pages(*database);
            resident = 0;
          }
          return sink(bucket, key, value);
        }));
      return {};
    };
    const auto working = applied_->backend->database();
    return exchange::RowSource{read, applied_->backend->sizes().live, backend::is_worth_adopting(*working) ? working->path() : ""};
  }

  base::Result<> save(const std::string& path) {
    ETCDPP_ASSIGN(const auto source, settle());
    ETCDPP_ASSIGN(const auto file, bolt::FileWriter::create(options_.env, path));
    ETCDPP_TRY(exchange::write_buckets([&source](backend::Bucket bucket, const backend::RowVisitor& visit) { return source->scan(bucket, visit); }, file->rows()));
    ETCDPP_TRY(file->finish(true));
    return {};
  }

 private:
  static constexpr std::size_t kAnyNumber = 1'000;
  static constexpr std::size_t kMostResidentBytes = 8u << 20;

  bool older_etcd_may_apply(const raft::Entry& entry) const {
    const auth::JudgedIn store{applied_->membership.cluster_version(), applied_->store.compact_revision(), revision()};
    if (entry.type != raft::EntryType::kNormal || !auth::is_older_etcd(store.cluster_version)) return false;
    const auto all_keys = [this](std::int64_t lease, const auto& holds) {
      std::vector<base::Bytes> keys;
      std::size_t left = applied_->lessor.count_keys(lease);
      applied_->lessor.next_keys(lease, left, left, keys);
      return std::ranges::all_of(keys, holds);
    };
    bool may_apply = false;
    static_cast<void>(EntryDecoder().decode(entry.data.view(), [&](const etcdserverpb::InternalRaftRequest& request) {
      may_apply = auth::older_etcd_may_apply(applied_->users.state(), request, all_keys, store);
    }));
    return may_apply;
  }

  void on_commit_due() override { commit_due_ = true; }

  base::Result<> commit() {
    while (true) {
      ETCDPP_TRY(backend::disable_fsync(*applied_->backend->database()));
      ETCDPP_ASSIGN(const bool did, applied_->backend->commit_loop().step());
      // A member would wait for space, and keep its buffers.
      if (disk_full_) return base::Error(backend::Errc::kNoSpace, options_.directory);
      if (!did) return {};
      backend::start_writeback(*applied_->backend->database());
      backend::release_resident_pages(*applied_->backend->database());
    }
  }

  base::Error refused(const raft::Entry& entry) const {
    const std::string which = "entry " + std::to_string(entry.index);
    return {Errc::kMalformedEntry, which + " cannot be applied; `waldump --index " + std::to_string(entry.index) + "` with the directory of its log shows it, and only the revisions before it can be reached"};
  }

  const Options options_;
  config::Config config_;
  MemberMetrics metrics_;
  const ComparisonMemo comparisons_;
  const Quota quota_{0};  // whether a write fitted was decided when it was applied first
  mvcc::Views views_;
  SharedLessor lessor_;
  std::unique_ptr<AppliedState> applied_;
  NoRaft raft_;
  NoWaiters waiters_;
  Failure failure_{base::null_logger(), {}};
  MemberState member_;
  std::int64_t skipped_v2_probes_ = 0;
  std::uint64_t disputed_entries_ = 0;
  std::uint64_t first_disputed_ = 0;
  bool commit_due_ = false;
  bool disk_full_ = false;
  std::unique_ptr<ApplyLoop> loop_;
};

Replay::Replay(std::unique_ptr<State> state) : state_(std::move(state)) {}
Replay::~Replay() = default;

base::Result<std::unique_ptr<Replay>> Replay::open(const Options& options) {
  auto state = std::make_unique<State>(options);
  ETCDPP_TRY(state->open());
  return std::unique_ptr<Replay>(new Replay(std::move(state)));
}

base::Result<> Replay::apply(const raft::Entry& entry) { return state_->apply(entry); }
std::uint64_t Replay::index() const { return state_->index(); }
std::int64_t Replay::revision() const { return state_->revision(); }
V2Probes Replay::v2_probes() const { return state_->v2_probes(); }
std::string Replay::older_etcd_warning() const { return state_->older_etcd_warning(); }
std::uint64_t Replay::user_changes() const { return 0; }
base::Result<> Replay::save(const std::string& path) { return state_->save(path); }
base::Result<exchange::RowSource> Replay::rows() { return state_->rows(); }

}  // namespace etcdpp::server
