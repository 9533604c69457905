#include <etcdpp/recovery/member_directory.h>

#include <etcdpp/base/assert.h>
#include <etcdpp/raft/conf_change_codec.h>
#include <etcdpp/repair/promises.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/snapshot_file.h>
#include <etcdpp/wal/wal.h>

#include "new_database.h"
#include "staging.h"

namespace etcdpp::recovery {

namespace {

using backend::Bucket;

/// The term of the entries that add the first members.
constexpr std::uint64_t kFirstTerm = 1;

base::Bytes number(std::uint64_t value) {
  base::Bytes out(8, '\0');
  base::put_be64(out.data(), value);
  return out;
}

}  // namespace

MemberDirectory::MemberDirectory(const Options& options, std::unique_ptr<Staging> staging) : options_(options), term_(kFirstTerm), staging_(std::move(staging)) {
  for (const wal::MemberRecord& member : options_.member.members) put(Bucket::kMembers, base::hex(member.id), wal::member_json(member));
  put(Bucket::kMeta, backend::meta_key::kConsistentIndex, number(options_.member.members.size()));
  put(Bucket::kMeta, backend::meta_key::kTerm, number(kFirstTerm));
}

MemberDirectory::~MemberDirectory() = default;

base::Result<std::unique_ptr<MemberDirectory>> MemberDirectory::create(const Options& options) {
  // Between the renaming of two directories, a start must fail. etcdpp refuses a database without its log, and etcd a
  // log without its database.
  const auto first = options.format == Format::kEtcdpp ? Staging::First::kData : Staging::First::kLog;
  ETCDPP_ASSIGN(auto staging, Staging::create(options.env, options.data_dir, options.wal_dir, first, {options.source, options.scratch}));
  std::unique_ptr<MemberDirectory> out(new MemberDirectory(options, std::move(staging)));
  const std::string& data_dir = out->staging_->data_dir();
  ETCDPP_TRY(options.env.make_directories(wal::snap_directory(data_dir)));
  if (options.format == Format::kEtcd) {
    ETCDPP_ASSIGN(out->database_, new_etcd_database(options.env, data_dir));
  } else {
    backend::Options database;
    database.data_dir = data_dir;
    database.env = &options.env;
    database.clock = &options.clock;
    database.cluster_id = options.member.cluster_id;
    database.member_id = options.member.id;
    ETCDPP_ASSIGN(out->database_, new_own_database(database, options.file_to_adopt));
  }
  return out;
}

const std::vector<std::string>& MemberDirectory::removed_leftovers() const { return staging_->removed(); }

void MemberDirectory::put(Bucket bucket, base::BytesView key, base::BytesView value) { changes_[{bucket, base::Bytes(key)}] = value; }

base::Result<> MemberDirectory::write_first_change() {
  const auto change = changes_.extract(changes_.begin());
  return database_->add(change.key().first, change.key().second, change.mapped());
}

base::Result<> MemberDirectory::write_changes_before(Bucket bucket, base::BytesView key) {
  while (!changes_.empty()) {
    const auto& [next_bucket, next_key] = changes_.begin()->first;
    if (next_bucket > bucket || (next_bucket == bucket && next_key >= key)) break;
    ETCDPP_TRY(write_first_change());
  }
  return {};
}

base::Result<> MemberDirectory::add(Bucket bucket, base::BytesView key, base::BytesView value) {
  if (bucket == Bucket::kMembers || bucket == Bucket::kMembersRemoved) return {};
  ETCDPP_TRY(write_changes_before(bucket, key));
  if (!changes_.empty() && changes_.begin()->first.first == bucket && changes_.begin()->first.second == key) return write_first_change();
  return database_->add(bucket, key, value);
}

base::Result<> MemberDirectory::write_log() {
  const NewMember& self = options_.member;
  raft::Snapshot snapshot;
  std::vector<raft::Entry> entries;
  for (const wal::MemberRecord& member : self.members) {
    entries.push_back({.type = raft::EntryType::kConfChange,
                       .term = kFirstTerm,
                       .index = entries.size() + 1,
                       .data = raft::encode_conf_change(raft::ConfChange{.node_id = member.id, .context = wal::member_json(member)})});
    snapshot.metadata.conf_state.voters.push_back(member.id);
  }
  snapshot.metadata.index = entries.size();
  snapshot.metadata.term = kFirstTerm;
  snapshot.data = base::SharedBytes(wal::encode_store_document(self.members, {}, {}));

  ETCDPP_ASSIGN(const auto log, wal::Wal::create(options_.env, staging_->wal_dir(), {self.id, self.cluster_id}));
  ETCDPP_TRY(log->save({.term = term_, .vote = self.members.front().id, .commit = entries.size()}, entries));
  ETCDPP_TRY(wal::write_snapshot_file(options_.env, wal::snap_directory(staging_->data_dir()), snapshot));
  ETCDPP_TRY(log->save_snapshot({snapshot.metadata.index, snapshot.metadata.term, snapshot.metadata.conf_state}));
  return log->close();
}

void MemberDirectory::raise_term(std::uint64_t term, std::uint64_t new_cluster_id) {
  ETCDPP_ASSERT(term > term_ && new_cluster_id != options_.member.cluster_id, "a raised term needs a new cluster ID");
  term_ = term;
  options_.member.cluster_id = new_cluster_id;
}

base::Result<> MemberDirectory::finish() {
  while (!changes_.empty()) ETCDPP_TRY(write_first_change());
  ETCDPP_TRY(database_->finish(options_.member.cluster_id));
  // This closes the files, which are about to be renamed.
  database_.reset();
  ETCDPP_TRY(write_log());
  if (options_.format == Format::kEtcdpp) ETCDPP_TRY(repair::mark_restored(options_.env, staging_->data_dir()));
  return staging_->publish();
}

}  // namespace etcdpp::recovery
