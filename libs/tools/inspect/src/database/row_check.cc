#include "row_check.h"

#include <algorithm>

#include <authpb/auth.pb.h>
#include <etcdserverpb/rpc.pb.h>
#include <leasepb/lease.pb.h>
#include <nlohmann/json.hpp>

#include <etcdpp/mvcc/compaction.h>

#include "message_parse.h"

namespace etcdpp::inspect::database {

namespace {

bool is_member_id(base::BytesView key) {
  return !key.empty() && key.size() <= 16 && key[0] != '0' && key.find_first_not_of("0123456789abcdef") == base::BytesView::npos;
}

}  // namespace

void RowCheck::problem(Bucket bucket, base::BytesView key, std::string what) {
  const auto at = bucket == Bucket::kKey ? mvcc::decode_row_key(key) : base::Result<mvcc::RowKey>(base::Error(std::make_error_code(std::errc::invalid_argument)));
  const std::string row = at ? "revision " + revision_text(at->revision) : bucket == Bucket::kKey || bucket == Bucket::kLease || bucket == Bucket::kAlarm ? "row 0x" + base::hex(key) : "row " + in_quotes(key);
  found({"bucket " + std::string(backend::bucket_name(bucket)) + ", " + row, std::move(what)});
}

void RowCheck::found(Problem problem) {
  whole_so_far_ = false;
  report_(std::move(problem));
}

void RowCheck::run(Source& source, base::ProgressBar& progress) {
  check_buckets(source);
  // The marks and the leases come first, because the rows of keys refer to them.
  if (const auto marks = read_compaction_marks(source)) marks_ = *marks;
  source.show(progress, "checking rows");
  for (const Bucket bucket : {Bucket::kLease, Bucket::kMeta, Bucket::kAlarm, Bucket::kAuth, Bucket::kAuthRoles, Bucket::kAuthUsers, Bucket::kCluster,
                              Bucket::kMembers, Bucket::kMembersRemoved, Bucket::kKey}) {
    const auto scanned = source.scan(bucket, [&](const Row& row) -> base::Result<> {
      ++totals_.rows;
      totals_.bytes += row.key.size() + row.value.size();
      totals_.key_rows += bucket == Bucket::kKey;
      if (!row.intact) {
        problem(bucket, row.key, "the checksum is wrong");
      } else if (bucket == Bucket::kKey) {
        check_key_row(row);
      } else if (bucket == Bucket::kMeta) {
        check_meta_row(row);
      } else {
        check_small_row(bucket, row);
      }
      return {};
    });
    if (!scanned) found({"bucket " + std::string(backend::bucket_name(bucket)), "cannot be read to its end: " + scanned.error().message()});
  }
  if (last_.main > 0 && !has_index_) found({"bucket meta", "has no consistent_index, although there are revisions"});
  if (marks_.finished > marks_.scheduled) found({"bucket meta", "finishedCompactRev is above scheduledCompactRev"});
  for (const auto& [key, life] : keys_) {
    if (life.lives && life.lease != 0 && !leases_.contains(static_cast<std::uint64_t>(life.lease)))
      oddity_({"key " + in_quotes(key), "is attached to lease " + base::hex(static_cast<std::uint64_t>(life.lease)) + ", which does not exist"});
  }
  if (!whole_so_far_) return;
  const auto contradictions = source.contradictions(totals_);
  if (!contradictions) return found({"the file", "cannot be searched for lost rows: " + contradictions.error().message()});
  for (const Problem& contradiction : *contradictions) found(contradiction);
}

void RowCheck::check_buckets(Source& source) {
  const auto known = source.buckets();
  if (!known) {
    found({"the list of buckets", "cannot be read: " + known.error().message()});
    return;
  }
  std::vector<Bucket> missing;
  for (const Bucket bucket : backend::kBuckets)
    if (std::find(known->begin(), known->end(), bucket) == known->end()) missing.push_back(bucket);
  // `etcdctl backup` of etcd 3.4 deletes exactly these, and a start creates them again.
  if (missing == std::vector{Bucket::kCluster, Bucket::kMembers, Bucket::kMembersRemoved}) missing.clear();
  for (const Bucket bucket : missing) found({"bucket " + std::string(backend::bucket_name(bucket)), "is missing"});
  if (const auto foreign = source.foreign_buckets())
    for (const auto& name : *foreign) oddity_({"bucket " + in_quotes(name), "is unknown to etcd"});
}

void RowCheck::check_key_row(const Row& row) {
  const auto wrong = [&](std::string what) { problem(Bucket::kKey, row.key, std::move(what)); };
  const auto at = mvcc::decode_row_key(row.key);
  if (!at) return wrong("its key is not a revision: " + at.error().context);
  const auto kv = mvcc::decode_key_value(row.value);
  if (!kv) return wrong("its value is not a KeyValue: " + kv.error().context);
  if (!(last_ < at->revision)) wrong("is not in order: it follows revision " + revision_text(last_));
  if (at->revision.main < 1) wrong("its main revision is below 1");
  const std::int64_t before = std::max({last_.main, marks_.in_force(), std::int64_t{1}});
  if (at->revision.main > before + 1)
    wrong("revisions " + std::to_string(before + 1) + " to " + std::to_string(at->revision.main - 1) + " have no row, and no compaction can have removed them");
  last_ = at->revision;
  // `snapshot restore --bump-revision` writes such a row.
  if (row.value.empty() && !at->tombstone) return;
  const auto found = keys_.try_emplace(std::string(kv->key));
  Life& life = found.first->second;
  const bool known = !found.second;
  if (at->tombstone) {
    // No rows are missing above the compaction mark, so a key that is deleted there must have existed.
    if (known && !life.lives) wrong("deletes key " + in_quotes(kv->key) + ", which was already deleted");
    if (!known && at->revision.main > std::max<std::int64_t>(marks_.in_force(), 0)) wrong("deletes key " + in_quotes(kv->key) + ", which does not exist");
    life = {};
    return;
  }
  if (kv->mod_revision != at->revision.main) wrong("its mod_revision is " + std::to_string(kv->mod_revision));
  if (kv->create_revision > at->revision.main || kv->create_revision < 1) wrong("its create_revision is " + std::to_string(kv->create_revision));
  if (kv->version < 1) wrong("its version is " + std::to_string(kv->version));
  if ((kv->version == 1) != (kv->create_revision == at->revision.main) && kv->version == 1)
    wrong("its version is 1, but it was created at revision " + std::to_string(kv->create_revision));
  if (life.lives) {
    if (kv->create_revision != life.created) wrong("its create_revision is " + std::to_string(kv->create_revision) + ", but key " + in_quotes(kv->key) + " was created at " + std::to_string(life.created));
    if (kv->version != life.version + 1) wrong("its version is " + std::to_string(kv->version) + " after " + std::to_string(life.version) + " of key " + in_quotes(kv->key));
  } else if (kv->version != 1 && (known || at->revision.main > std::max<std::int64_t>(marks_.in_force(), 0)) && kv->version >= 1) {
    wrong("its version is " + std::to_string(kv->version) + ", but key " + in_quotes(kv->key) + " did not exist");
  }
  life = {kv->create_revision, kv->version, kv->lease, true};
}

void RowCheck::check_meta_row(const Row& row) {
  const auto wrong = [&](std::string what) { problem(Bucket::kMeta, row.key, std::move(what)); };
  if (row.key == backend::meta_key::kConsistentIndex || row.key == backend::meta_key::kTerm) {
    if (row.value.size() != 8) return wrong("is not 8 bytes long");
    if (base::get_be64(row.value.data()) == 0) wrong("is 0, which is never written");
    has_index_ |= row.key == backend::meta_key::kConsistentIndex;
  } else if (row.key == mvcc::kScheduledCompactRevKey || row.key == mvcc::kFinishedCompactRevKey) {
    if (!mvcc::decode_row_key(row.value)) wrong("is not a revision");
  } else if (row.key == backend::meta_key::kConfState) {
    if (!nlohmann::json::accept(row.value)) wrong("is not JSON");
  } else if (row.key != backend::meta_key::kStorageVersion) {
    oddity_({"bucket meta, row " + in_quotes(row.key), "is unknown to etcd"});
  }
}

void RowCheck::check_small_row(Bucket bucket, const Row& row) {
  const auto wrong = [&](std::string what) { problem(bucket, row.key, std::move(what)); };
  switch (bucket) {
    case Bucket::kLease: {
      leasepb::Lease lease;
      if (row.key.size() != 8) return wrong("its key is not 8 bytes long");
      if (!parse(row.value, lease)) return wrong("is not a lease");
      leases_.insert(base::get_be64(row.key.data()));
      if (static_cast<std::uint64_t>(lease.id()) != base::get_be64(row.key.data())) wrong("contains the id " + base::hex(static_cast<std::uint64_t>(lease.id())));
      if (lease.ttl() <= 0) wrong("its TTL is " + std::to_string(lease.ttl()));
      return;
    }
    case Bucket::kAlarm: {
      etcdserverpb::AlarmMember alarm;
      if (!parse(row.key, alarm) || !row.value.empty()) wrong("is not an alarm");
      return;
    }
    case Bucket::kAuth:
      if (row.key == "authEnabled" ? row.value.size() != 1 : row.key != "authRevision" || row.value.size() != 8) wrong("is neither authEnabled nor authRevision");
      return;
    case Bucket::kAuthUsers: {
      authpb::User user;
      if (!parse(row.value, user)) return wrong("is not a user");
      if (user.name() != row.key) wrong("contains the name " + in_quotes(user.name()));
      return;
    }
    case Bucket::kAuthRoles: {
      authpb::Role role;
      if (!parse(row.value, role)) return wrong("is not a role");
      if (role.name() != row.key) wrong("contains the name " + in_quotes(role.name()));
      return;
    }
    case Bucket::kMembers: {
      const auto member = nlohmann::json::parse(row.value, nullptr, false);
      const auto id = member.is_object() ? member.find("id") : member.end();
      if (!member.is_object() || id == member.end() || !id->is_number_unsigned()) return wrong("is not a member");
      if (base::hex(id->get<std::uint64_t>()) != row.key) wrong("contains the id " + base::hex(id->get<std::uint64_t>()));
      return;
    }
    case Bucket::kMembersRemoved:
      if (!is_member_id(row.key)) wrong("its key is not a member id");
      return;
    case Bucket::kCluster:
      if (row.key != "clusterVersion" && row.key != "downgrade") wrong("is neither clusterVersion nor downgrade");
      return;
    case Bucket::kKey:
    case Bucket::kMeta: return;
  }
}

}  // namespace etcdpp::inspect::database
