#include <etcdpp/recovery/new_member.h>

#include <etcdpp/config/identity.h>
#include <etcdpp/config/url.h>
#include <etcdpp/recovery/errc.h>

namespace etcdpp::recovery {

namespace {

base::Error bad_member(const base::Error& why) { return {Errc::kBadMember, why.context}; }

}  // namespace

base::Result<NewMember> new_member(const NewMemberFlags& flags, const config::Resolver& resolve) {
  const auto cluster = config::parse_initial_cluster(flags.initial_cluster);
  if (!cluster) return bad_member(cluster.error());
  const auto advertised = config::parse_url_list(flags.initial_advertise_peer_urls);
  if (!advertised) return base::Error(Errc::kBadMember, "--initial-advertise-peer-urls: " + advertised.error().context);
  if (const auto checked = config::check_local_member(*cluster, flags.name, *advertised, resolve); !checked) return bad_member(checked.error());
  const auto identity = config::bootstrap_identity(*cluster, flags.initial_cluster_token);
  if (!identity) return bad_member(identity.error());
  NewMember member;
  member.cluster_id = identity->cluster_id;
  for (const config::BootstrapMember& m : identity->members) {
    if (m.name == flags.name) member.id = m.id;
    member.members.push_back({.id = m.id, .peer_urls = m.peer_urls, .is_learner = false, .name = m.name, .client_urls = {}});
  }
  return member;
}

}  // namespace etcdpp::recovery
