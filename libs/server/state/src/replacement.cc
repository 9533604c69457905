#include <etcdpp/state/replacement.h>

#include <nlohmann/json.hpp>

#include <algorithm>

#include <etcdpp/base/temporary.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

constexpr std::size_t kMaxReplacementBytes = 16U << 10;

bool is_at_urls_of(const MemberRecord& member, const ReplacementRequest& request) {
  return std::ranges::is_permutation(member.peer_urls, request.peer_urls);
}

Membership without_member(const Membership& membership, raft::NodeId left_out) {
  Membership rest;
  for (const auto& [id, member] : membership.members())
    if (id != left_out) rest.load_member(member);
  return rest;
}

base::Result<ReplacementStep> step_of_learner(const Membership& membership, const ReplacementRequest& request) {
  const MemberRecord* const member = membership.find(request.new_id);
  if (!member || !is_at_urls_of(*member, request)) return base::Error(Errc::kMembershipIdNotFound);
  if (!member->is_learner || !request.votes) return ReplacementStep{ReplacementStep::Kind::kDone, request.new_id};
  if (!member->started()) return base::Error(Errc::kLearnerNotReady);
  ETCDPP_TRY(may_promote(membership));
  return ReplacementStep{ReplacementStep::Kind::kPromote, request.new_id};
}

}  // namespace

base::Result<ReplacementStep> next_replacement_step(const Membership& membership, const ReplacementRequest& request,
                                                    const Connections& connections, std::int64_t max_learners) {
  using enum ReplacementStep::Kind;
  if (request.new_id != raft::kNone) return step_of_learner(membership, request);
  const MemberRecord* const old = membership.find(request.old_id);
  if (old ? !is_at_urls_of(*old, request) : !membership.removed(request.old_id))
    return base::Error(Errc::kMembershipIdNotFound);
  const Membership others = without_member(membership, request.old_id);
  for (const auto& [id, member] : others.members())
    if (is_at_urls_of(member, request) && !member.started()) return ReplacementStep{kJoin, id};
  if (old) ETCDPP_TRY(may_remove(membership, request.old_id, connections));
  ETCDPP_TRY(may_add(others, true, connections));
  MemberRecord learner;
  learner.peer_urls = request.peer_urls;
  learner.is_learner = true;
  ETCDPP_TRY(others.validate_add(learner, static_cast<std::size_t>(max_learners)));
  return old ? ReplacementStep{kRemove, request.old_id} : ReplacementStep{kAdd};
}

std::string encode_replacement(const ReplacementRequest& request) {
  const nlohmann::json document{{"cluster_id", request.cluster_id},
                                {"old_id", request.old_id},
                                {"new_id", request.new_id},
                                {"peer_urls", request.peer_urls},
                                {"votes", request.votes}};
  return document.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::optional<ReplacementRequest> decode_replacement(std::string_view text) {
  if (text.size() > kMaxReplacementBytes) return std::nullopt;
  try {
    const auto document = nlohmann::json::parse(text);
    for (const char* id : {"cluster_id", "old_id", "new_id"})
      if (!document.at(id).is_number_unsigned()) return std::nullopt;
    return ReplacementRequest{document.at("cluster_id").get<std::uint64_t>(),
                              document.at("old_id").get<std::uint64_t>(), document.at("new_id").get<std::uint64_t>(),
                              document.at("peer_urls").get<std::vector<std::string>>(),
                              document.at("votes").get<bool>()};
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

std::string replacement_path(const config::Config& config) {
  return config.paths().replacing();
}

std::optional<ReplacementRequest> read_replacement(base::Env& env, const config::Config& config) {
  const auto file = env.open(replacement_path(config), base::OpenMode::kReadOnly);
  if (!file) return std::nullopt;
  std::string text(kMaxReplacementBytes, '\0');
  text.resize((*file)->read_at(0, text.data(), text.size()).value_or(0));
  return decode_replacement(text);
}

base::Result<> write_replacement(base::Env& env, const config::Config& config, const ReplacementRequest& request) {
  const std::string path = replacement_path(config);
  ETCDPP_TRY(env.make_directories(config.member_dir()));
  ETCDPP_ASSIGN(const auto file, env.open(path + ".new", base::OpenMode::kCreateTruncate));
  ETCDPP_TRY(file->write_at(0, encode_replacement(request)));
  ETCDPP_TRY(file->sync_all());
  ETCDPP_TRY(env.rename(path + ".new", path));
  ETCDPP_TRY(env.sync_directory(config.member_dir()));
  ETCDPP_TRY(env.sync_directory(config.effective_data_dir()));
  return env.sync_directory(base::parent_directory(config.effective_data_dir()));
}

base::Result<> retire_id(base::Env& env, const config::Config& config, std::uint64_t cluster_id, raft::NodeId id) {
  if (cluster_id == 0 || id == raft::kNone) return {};
  // What an earlier request knows stays: the id may be removed by now, or belong to a learner on its way to a vote.
  ReplacementRequest request = read_replacement(env, config).value_or(ReplacementRequest{});
  request.cluster_id = cluster_id;
  request.old_id = id;
  return write_replacement(env, config, request);
}

}  // namespace etcdpp::server
