#include <etcdpp/state/membership.h>

#include <algorithm>

#include <nlohmann/json.hpp>

#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

std::vector<std::string> string_list(const nlohmann::json& object, const char* name) {
  std::vector<std::string> out;
  const auto it = object.find(name);
  if (it == object.end() || !it->is_array()) return out;
  for (const auto& item : *it)
    if (item.is_string()) out.push_back(item.get<std::string>());
  return out;
}

bool boolean(const nlohmann::json& object, const char* name) {
  const auto it = object.find(name);
  return it != object.end() && it->is_boolean() && it->get<bool>();
}

}  // namespace

std::string promotion_json(std::uint64_t id) { return "{\"id\":" + std::to_string(id) + ",\"peerURLs\":null,\"isPromote\":true}"; }

std::string downgrade_json(const Downgrade& downgrade) {
  return "{\"target-version\":\"" + downgrade.target + "\",\"enabled\":" + (downgrade.enabled ? "true}" : "false}");
}

base::Result<Downgrade> parse_downgrade_json(std::string_view json) {
  const auto parsed = nlohmann::json::parse(json, nullptr, false);
  if (!parsed.is_object()) return base::Error(Errc::kBadDataDirectory, "the row of the downgrade is not a JSON object");
  const auto target = parsed.find("target-version");
  return Downgrade{boolean(parsed, "enabled"), target != parsed.end() && target->is_string() ? target->get<std::string>() : std::string()};
}

base::Result<ConfChangeContext> parse_member_json(std::string_view json) {
  const auto parsed = nlohmann::json::parse(json, nullptr, false);
  if (!parsed.is_object()) return base::Error(Errc::kMalformedEntry, "the member's JSON is not an object");
  ConfChangeContext context;
  const auto id = parsed.find("id");
  if (id == parsed.end() || !id->is_number_integer())
    return base::Error(Errc::kMalformedEntry, "the member's JSON has no numeric id");
  context.member.id = id->get<std::uint64_t>();
  context.member.peer_urls = string_list(parsed, "peerURLs");
  context.member.client_urls = string_list(parsed, "clientURLs");
  context.member.is_learner = boolean(parsed, "isLearner");
  context.is_promote = boolean(parsed, "isPromote");
  if (const auto name = parsed.find("name"); name != parsed.end() && name->is_string())
    context.member.name = name->get<std::string>();
  return context;
}

bool Membership::peer_url_used(const MemberRecord& by) const {
  return std::any_of(members_.begin(), members_.end(), [&](const auto& other) {
    return other.first != by.id && std::any_of(by.peer_urls.begin(), by.peer_urls.end(), [&](const std::string& url) {
             return std::ranges::find(other.second.peer_urls, url) != other.second.peer_urls.end();
           });
  });
}

base::Result<> Membership::validate_add(const MemberRecord& member, std::size_t max_learners) const {
  if (removed(member.id)) return base::Error(Errc::kMembershipIdRemoved);
  if (find(member.id)) return base::Error(Errc::kMembershipIdExists);
  if (peer_url_used(member)) return base::Error(Errc::kMembershipPeerUrlExists);
  if (member.is_learner) {
    const auto learners =
        static_cast<std::size_t>(std::ranges::count_if(members_, [](const auto& m) { return m.second.is_learner; }));
    if (learners + 1 > max_learners) return base::Error(Errc::kMembershipTooManyLearners);
  }
  return {};
}

base::Result<> Membership::validate_promote(std::uint64_t id) const {
  if (removed(id)) return base::Error(Errc::kMembershipIdRemoved);
  const MemberRecord* member = find(id);
  if (!member) return base::Error(Errc::kMembershipIdNotFound);
  if (!member->is_learner) return base::Error(Errc::kMembershipNotLearner);
  return {};
}

base::Result<> Membership::validate_update(const MemberRecord& member) const {
  if (removed(member.id)) return base::Error(Errc::kMembershipIdRemoved);
  if (!find(member.id)) return base::Error(Errc::kMembershipIdNotFound);
  if (peer_url_used(member)) return base::Error(Errc::kMembershipPeerUrlExists);
  return {};
}

base::Result<> Membership::validate_remove(std::uint64_t id) const {
  if (removed(id)) return base::Error(Errc::kMembershipIdRemoved);
  if (!find(id)) return base::Error(Errc::kMembershipIdNotFound);
  return {};
}

void Membership::add(MemberRecord member, MembershipRows& rows) {
  rows.put_member(member);
  members_[member.id] = std::move(member);
}

void Membership::promote(std::uint64_t id, MembershipRows& rows) {
  MemberRecord& member = members_.at(id);
  member.is_learner = false;
  rows.put_member(member);
}

void Membership::update_peer_urls(std::uint64_t id, std::vector<std::string> peer_urls, MembershipRows& rows) {
  MemberRecord& member = members_.at(id);
  member.peer_urls = std::move(peer_urls);
  rows.put_member(member);
}

bool Membership::set_attributes(std::uint64_t id, std::string name, std::vector<std::string> client_urls,
                                MembershipRows& rows) {
  const auto it = members_.find(id);
  if (it == members_.end()) return false;
  it->second.name = std::move(name);
  it->second.client_urls = std::move(client_urls);
  rows.put_member(it->second);
  return true;
}

void Membership::remove(std::uint64_t id, MembershipRows& rows) {
  rows.remove_member(id);
  members_.erase(id);
  removed_.insert(id);
}

void Membership::set_cluster_version(std::string version, MembershipRows& rows) {
  rows.put_cluster_version(version);
  cluster_version_ = std::move(version);
}

void Membership::set_downgrade(Downgrade downgrade, MembershipRows& rows) {
  if (!downgrade.enabled) downgrade.target.clear();
  rows.put_downgrade(downgrade);
  downgrade_ = std::move(downgrade);
}

raft::ConfState Membership::conf_state() const {
  raft::ConfState state;
  for (const auto& [id, member] : members_) (member.is_learner ? state.learners : state.voters).push_back(id);
  return state;
}

bool Membership::is_last_voter(std::uint64_t id) const {
  const std::vector<raft::NodeId> voters = conf_state().voters;
  return voters.size() == 1 && voters.front() == id;
}

const MemberRecord* Membership::find(std::uint64_t id) const {
  const auto it = members_.find(id);
  return it == members_.end() ? nullptr : &it->second;
}

}  // namespace etcdpp::server
