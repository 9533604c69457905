#include <etcdpp/state/divergence.h>

#include <utility>

#include <etcdpp/base/bytes.h>

namespace etcdpp::server {

std::string divergence_mark(const config::Config& config) {
  return config.paths().diverged();
}

base::Result<> write_divergence_mark(base::Env& env, const config::Config& config) {
  ETCDPP_ASSIGN(const auto file, env.open(divergence_mark(config), base::OpenMode::kCreate));
  ETCDPP_TRY(file->sync_all());
  return env.sync_directory(config.member_dir());
}

base::Result<> remove_divergence_mark(base::Env& env, const config::Config& config, base::Logger& logger) {
  logger.warn("this member begins anew, so its data no longer count as diverged", {{"path", divergence_mark(config)}});
  ETCDPP_TRY(env.remove(divergence_mark(config)));
  return env.sync_directory(config.member_dir());
}

void log_divergence(const config::Config& config, const Membership& membership, raft::NodeId self,
                    base::Logger& logger) {
  const std::string id = base::hex(self);
  if (const MemberRecord* const own = membership.find(self); config.shadow && (own == nullptr || own->is_learner))
    return logger.error("THE DATA OF THIS SHADOW DIFFER from the voters'. The cluster is not affected",
                        {{"local-member-id", id}, {"next-step", way_to_replace_shadow(config)}});
  logger.error(
      "THE DATA OF THIS MEMBER DIFFER from those of a majority, although it has applied the same entries. It does not "
      "serve clients any more, also after a restart. This command has the leader refill it, and keeps its old files",
      {{"local-member-id", id},
       {"command", command_for_voters(membership, self).word("member").word("repair").word(id).text()},
       {"mark", divergence_mark(config)}});
}

std::string way_to_replace_shadow(const config::Config& config) {
  base::ShellCommand remove("etcdppctl"), add("etcdppctl");
  remove.word("shadow").word("remove").word(config.name);
  add.word("shadow").word("add").word(config.name);
  add.flag("--peer-urls", config::join_urls(config.initial_advertise_peer_urls));
  add.flag("--client-urls", config::join_urls(config.advertise_client_urls));
  for (const auto& [flag, value] :
       {std::pair{"--data-dir", &config.data_dir}, std::pair{"--wal-archive", &config.wal_archive},
        std::pair{"--peer-cert-file", &config.peer_tls.cert_file},
        std::pair{"--peer-key-file", &config.peer_tls.key_file},
        std::pair{"--peer-trusted-ca-file", &config.peer_tls.trusted_ca_file}})
    if (!value->empty()) add.flag(flag, *value);
  return "run `" + remove.text() + "` and `" + add.text() +
         "` against the voters, move the data directory away, and start the shadow again";
}

base::ShellCommand command_for_voters(const Membership& membership, raft::NodeId left_out) {
  std::string endpoints;
  for (const auto& [id, member] : membership.members())
    if (id != left_out && !member.is_learner && !member.client_urls.empty())
      endpoints += (endpoints.empty() ? "" : ",") + member.client_urls.front();
  base::ShellCommand command("etcdppctl");
  if (!endpoints.empty()) command.flag("--endpoints", endpoints);
  return command;
}

}  // namespace etcdpp::server
