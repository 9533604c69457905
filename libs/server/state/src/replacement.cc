#include <etcdpp/state/replacement.h>

#include <nlohmann/json.hpp>

#include <algorithm>

#include <etcdpp/base/temporary.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

constexpr std::size_t kLargestWish = 16U << 10;

bool is_at_urls_of(const MemberRecord& member, const ReplacementWish& wish) {
  return std::ranges::is_permutation(member.peer_urls, wish.peer_urls);
}

Membership without_member(const Membership& membership, raft::NodeId left_out) {
  Membership rest;
  for (const auto& [id, member] : membership.members())
    if (id != left_out) rest.load_member(member);
  return rest;
}

base::Result<ReplacementStep> step_of_learner(const Membership& membership, const ReplacementWish& wish) {
  const MemberRecord* const member = membership.find(wish.new_id);
  if (!member || !is_at_urls_of(*member, wish)) return base::Error(Errc::kMembershipIdNotFound);
  if (!member->is_learner || !wish.votes) return ReplacementStep{ReplacementStep::Kind::kDone, wish.new_id};
  if (!member->started()) return base::Error(Errc::kLearnerNotReady);
  ETCDPP_TRY(may_promote(membership));
  return ReplacementStep{ReplacementStep::Kind::kPromote, wish.new_id};
}

}  // namespace

base::Result<ReplacementStep> next_replacement_step(const Membership& membership, const ReplacementWish& wish,
                                                    const Connections& connections, std::int64_t max_learners) {
  using enum ReplacementStep::Kind;
  if (wish.new_id != raft::kNone) return step_of_learner(membership, wish);
  const MemberRecord* const old = membership.find(wish.old_id);
  if (old ? !is_at_urls_of(*old, wish) : !membership.removed(wish.old_id))
    return base::Error(Errc::kMembershipIdNotFound);
  const Membership others = without_member(membership, wish.old_id);
  for (const auto& [id, member] : others.members())
    if (is_at_urls_of(member, wish) && !member.started()) return ReplacementStep{kJoin, id};
  if (old) ETCDPP_TRY(may_remove(membership, wish.old_id, connections));
  ETCDPP_TRY(may_add(others, true, connections));
  MemberRecord learner;
  learner.peer_urls = wish.peer_urls;
  learner.is_learner = true;
  ETCDPP_TRY(others.validate_add(learner, static_cast<std::size_t>(max_learners)));
  return old ? ReplacementStep{kRemove, wish.old_id} : ReplacementStep{kAdd};
}

std::string encode_wish(const ReplacementWish& wish) {
  const nlohmann::json document{{"cluster_id", wish.cluster_id},
                                {"old_id", wish.old_id},
                                {"new_id", wish.new_id},
                                {"peer_urls", wish.peer_urls},
                                {"votes", wish.votes}};
  return document.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::optional<ReplacementWish> decode_wish(std::string_view text) {
  if (text.size() > kLargestWish) return std::nullopt;
  try {
    const auto document = nlohmann::json::parse(text);
    for (const char* id : {"cluster_id", "old_id", "new_id"})
      if (!document.at(id).is_number_unsigned()) return std::nullopt;
    return ReplacementWish{document.at("cluster_id").get<std::uint64_t>(), document.at("old_id").get<std::uint64_t>(),
                           document.at("new_id").get<std::uint64_t>(),
                           document.at("peer_urls").get<std::vector<std::string>>(), document.at("votes").get<bool>()};
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

std::string wish_path(const config::Config& config) {
  return config.paths().replacing();
}

std::optional<ReplacementWish> read_wish(base::Env& env, const config::Config& config) {
  const auto file = env.open(wish_path(config), base::OpenMode::kReadOnly);
  if (!file) return std::nullopt;
  std::string text(kLargestWish, '\0');
  text.resize((*file)->read_at(0, text.data(), text.size()).value_or(0));
  return decode_wish(text);
}

base::Result<> write_wish(base::Env& env, const config::Config& config, const ReplacementWish& wish) {
  const std::string path = wish_path(config);
  ETCDPP_TRY(env.make_directories(config.member_dir()));
  ETCDPP_ASSIGN(const auto file, env.open(path + ".new", base::OpenMode::kCreateTruncate));
  ETCDPP_TRY(file->write_at(0, encode_wish(wish)));
  ETCDPP_TRY(file->sync_all());
  ETCDPP_TRY(env.rename(path + ".new", path));
  ETCDPP_TRY(env.sync_directory(config.member_dir()));
  ETCDPP_TRY(env.sync_directory(config.effective_data_dir()));
  return env.sync_directory(base::parent_directory(config.effective_data_dir()));
}

base::Result<> retire_id(base::Env& env, const config::Config& config, std::uint64_t cluster_id, raft::NodeId id) {
  if (cluster_id == 0 || id == raft::kNone) return {};
  // What an earlier wish knows stays: the id may be removed by now, or belong to a learner on its way to a vote.
  ReplacementWish wish = read_wish(env, config).value_or(ReplacementWish{});
  wish.cluster_id = cluster_id;
  wish.old_id = id;
  return write_wish(env, config, wish);
}

}  // namespace etcdpp::server
