#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/wal/member_record.h>

namespace etcdpp::server {

using wal::member_json;
using wal::MemberRecord;

/// Whether the operator has allowed members of an older version in the cluster, and of which one ("3.6.0").
struct Downgrade {
  bool enabled = false;
  std::string target;
};

/// The data about a member in a conf change. For a promotion, this is only the id.
struct ConfChangeContext {
  MemberRecord member;
  bool is_promote = false;
};

/// The data of the conf change that lets a learner vote, as etcd writes it.
std::string promotion_json(std::uint64_t id);
/// The downgrade as etcd stores it.
std::string downgrade_json(const Downgrade& downgrade);
base::Result<Downgrade> parse_downgrade_json(std::string_view json);
/// The reverse of member_json(). It accepts the fields in any order, and ignores unknown ones.
base::Result<ConfChangeContext> parse_member_json(std::string_view json);

/// The rows that change with the membership. The apply loop implements this with its write buffer.
class MembershipRows {
 public:
  virtual ~MembershipRows() = default;
  virtual void put_member(const MemberRecord& member) = 0;
  virtual void remove_member(std::uint64_t id) = 0;
  virtual void put_cluster_version(std::string_view version) = 0;
  virtual void put_downgrade(const Downgrade& downgrade) = 0;
};

/// The members of the cluster, the ids that were removed for ever, and the version on which all members agree.
///
/// Threads: the apply loop writes. Others read the copy that it publishes (ApplyLoop::membership).
class Membership {
 public:
  /// These functions load the rows of a database. They write nothing.
  void load_member(MemberRecord member) { members_[member.id] = std::move(member); }
  void load_removed(std::uint64_t id) { removed_.insert(id); }
  void load_cluster_version(std::string version) { cluster_version_ = std::move(version); }
  void load_downgrade(Downgrade downgrade) { downgrade_ = std::move(downgrade); }

  /// The configuration of raft that belongs to these members.
  raft::ConfState conf_state() const;
  bool is_last_voter(std::uint64_t id) const;

  /// The checks of a conf change when it is applied, in etcd's order (docs/formats/log-entries.md).
  base::Result<> validate_add(const MemberRecord& member, std::size_t max_learners) const;
  base::Result<> validate_promote(std::uint64_t id) const;
  base::Result<> validate_update(const MemberRecord& member) const;
  base::Result<> validate_remove(std::uint64_t id) const;

  void add(MemberRecord member, MembershipRows& rows);
  void promote(std::uint64_t id, MembershipRows& rows);
  void update_peer_urls(std::uint64_t id, std::vector<std::string> peer_urls, MembershipRows& rows);
  /// Sets the name and the client URLs that a running member has published. Returns false if the id was removed.
  bool set_attributes(std::uint64_t id, std::string name, std::vector<std::string> client_urls, MembershipRows& rows);
  void remove(std::uint64_t id, MembershipRows& rows);
  void set_cluster_version(std::string version, MembershipRows& rows);
  void set_downgrade(Downgrade downgrade, MembershipRows& rows);

  /// Sorted by id.
  const std::map<std::uint64_t, MemberRecord>& members() const { return members_; }
  const MemberRecord* find(std::uint64_t id) const;
  bool removed(std::uint64_t id) const { return removed_.contains(id); }
  const std::set<std::uint64_t>& removed_ids() const { return removed_; }
  /// For example "3.7.0". It is empty until the version is decided.
  const std::string& cluster_version() const { return cluster_version_; }
  const Downgrade& downgrade() const { return downgrade_; }

 private:
  bool peer_url_used(const MemberRecord& by) const;

  std::map<std::uint64_t, MemberRecord> members_;
  std::set<std::uint64_t> removed_;
  std::string cluster_version_;
  Downgrade downgrade_;
};

}  // namespace etcdpp::server
