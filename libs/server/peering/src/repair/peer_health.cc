#include <etcdpp/peering/peer_health.h>

#include <algorithm>
#include <charconv>
#include <type_traits>
#include <utility>

#include <etcdpp/member/member.h>

#include "client/running_cluster.h"
#include "health_request.h"

namespace etcdpp::server {

namespace {

constexpr const char* kPeerHealthHeader = "X-Etcdpp-Health";
constexpr base::Duration kPeerHealthTimeout = std::chrono::seconds(2);

const char* word_for(PeerHealth::Files files) {
  if (files == PeerHealth::Files::kRefilling) return "refilling";
  return files == PeerHealth::Files::kSound ? "sound" : "damaged";
}

void for_each_health_field(auto& details, const auto& visit) {
  visit("can-vote", details.can_vote);
  visit("can-donate", details.can_donate);
  visit("verified", details.verified);
  visit("claims-turn", details.claims_turn);
  visit("leads", details.leads);
  visit("applied", details.applied);
  visit("last-term", details.last_term);
  visit("last-index", details.last_index);
  visit("database-bytes", details.database_bytes);
}

}  // namespace

std::uint64_t database_copy_bytes(Member& member) {
  // A copy has no free pages, and its pages are at least half full.
  const backend::Sizes sizes = member.storage().sizes();
  return std::min(sizes.allocated, 2 * sizes.live);
}

PeerHealth health_of(Member& member) {
  const MemberState& state = member.state();
  const DiskStatus disk = state.disk.load();
  const bool refilling = state.refilling;
  const bool has_files = !refilling && !disk.files_deleted;
  const auto [last_term, last_index] = member.raft_loop().raft().last_entry();
  PeerHealth health{.files = PeerHealth::Files::kSound};
  if (state.damaged || state.diverged || disk.files_deleted) health.files = PeerHealth::Files::kDamaged;
  if (refilling) health.files = PeerHealth::Files::kRefilling;
  health.details = PeerHealth::Details{.can_vote = has_files && disk.own < DiskSpace::kReserve,
                                       .can_donate = has_files && !state.diverged,
                                       .leads = state.is_leader() && state.applied_term.load() == state.term.load(),
                                       .applied = state.applied.load(),
                                       .last_term = last_term,
                                       .last_index = last_index,
                                       .database_bytes = database_copy_bytes(member)};
  const std::uint64_t quota = member.storage().quota().limit_bytes();
  health.details->exceeds_quota = quota != 0 && member.storage().sizes().quota >= quota;
  health.id = state.member_id;
  const auto facts = member.facts();
  for (const auto& [id, record] : facts->membership.members()) health.members.push_back(record);
  return health;
}

std::string encode_health(const PeerHealth::Details& details) {
  std::string text;
  for_each_health_field(details, [&](const std::string& name, std::uint64_t value) {
    if (!text.empty()) text += ' ';
    text += name + '=' + std::to_string(value);
  });
  return details.exceeds_quota ? "exceeds-quota=1 " + text : text;
}

std::optional<PeerHealth::Details> decode_health(std::string_view text) {
  const std::string padded = ' ' + std::string(text) + ' ';
  const auto number_after = [&](const std::string& key) -> std::optional<std::uint64_t> {
    const std::size_t at = padded.find(key);
    if (at == std::string::npos) return std::nullopt;
    std::uint64_t number = 0;
    const auto parsed = std::from_chars(padded.data() + at + key.size(), padded.data() + padded.size(), number);
    if (parsed.ec != std::errc() || *parsed.ptr != ' ') return std::nullopt;
    return number;
  };
  PeerHealth::Details details;
  bool complete = true;
  for_each_health_field(details, [&](const std::string& name, auto& field) {
    const std::optional<std::uint64_t> value = number_after(' ' + name + '=');
    complete = complete && value.has_value();
    field = static_cast<std::remove_reference_t<decltype(field)>>(value.value_or(0));
  });
  details.exceeds_quota = number_after(" exceeds-quota=").value_or(0) != 0;
  return complete ? std::optional(details) : std::nullopt;
}

net::HttpResponse health_response(const PeerHealth& health) {
  net::HttpResponse response = net::HttpResponse::text(200, word_for(health.files));
  if (health.details) response.headers.emplace_back(kPeerHealthHeader, encode_health(*health.details));
  return response;
}

PeerHealth ask_health(Questions& questions, const std::vector<std::string>& urls, std::uint64_t cluster_id,
                      bool verify) {
  using Files = PeerHealth::Files;
  const auto response =
      questions.get(urls, std::string(kPeerHealthPath) + (verify ? "?verify=true" : ""), kPeerHealthTimeout);
  if (!response || (response->status != 200 && response->status != 404)) return {};
  // The membership is read second, so that it is at least as recent as the details say.
  const auto listed = questions.get(urls, "/members", kPeerHealthTimeout);
  if (!listed || listed->status != 200 || !listed->is_of_cluster(cluster_id)) return {};
  PeerHealth health{.files = response->status == 404 ? Files::kSound : Files::kDamaged,
                    .details = decode_health(response->header(kPeerHealthHeader))};
  for (const Files files : {Files::kSound, Files::kRefilling})
    if (response->body == word_for(files)) health.files = files;
  if (auto cluster = read_members(*listed)) health.members = std::move(cluster->members);
  return health;
}

}  // namespace etcdpp::server
