#include <etcdpp/peering/initial_check.h>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <etcdpp/config/source_address.h>
#include <etcdpp/mvcc/hash_kv.h>
#include <etcdpp/peering/corruption_checks.h>
#include <etcdpp/state/divergence.h>
#include <etcdpp/state/errc.h>

#include "client/questions.h"

namespace etcdpp::server {

base::Result<> compare_with_others(Member& member, std::shared_ptr<net::Tls> tls) {
  const auto facts = member.facts();
  base::Logger& log = member.basics().logger;
  ETCDPP_ASSIGN(const mvcc::KeyValueHash own, mvcc::HashKv(member.views(), 0).run());
  Questions questions(member.clock(), std::move(tls), config::peer_source_address(member.config()));
  for (const auto& [id, record] : facts->membership.members()) {
    if (id == member.state().member_id) continue;
    // Only a member that answers at all gets the time for a large database. Another one may be starting, like this one.
    auto answer = questions.get(record.peer_urls, "/version", member.config().request_timeout());
    if (answer) answer = questions.ask(record.peer_urls, hash_question(own.revision), hash_patience(member.config(), member.storage()));
    const bool answered = answer && answer->is_of_cluster(member.state().cluster_id);
    if (const auto why = why_not_comparable(own, answered ? &*answer : nullptr)) {
      log.warn("failed to compare the keys with another member", {{"remote-peer-id", base::hex(id)}, {"error", answer ? *why : answer.error().message()}});
      continue;
    }
    const auto hash = read_hash(*answer);
    if (hash->of_keys.hash == own.hash) continue;
    return base::Error(Errc::kBadDataDirectory, fmt::format("{:x} found data inconsistency with peers: at revision {}, its keys have the hash {}, and those of member {:x} {}. Find out which "
                                                            "members are wrong (`{}`), and replace them", member.state().member_id, own.revision, own.hash, id,
                                                            hash->of_keys.hash, command_for_voters(facts->membership, member.state().member_id).word("endpoint").word("hashkv").text()));
  }
  log.info("initial corruption checking passed; no corruption");
  return {};
}

}  // namespace etcdpp::server
