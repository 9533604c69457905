#include <algorithm>
#include <limits>
#include <ostream>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <etcdpp/base/bytes.h>
#include <etcdpp/state/cluster_version.h>

#include "cli/start_command.h"
#include "findings/space.h"
#include "probes/metrics_page.h"
#include "probes/shadow_address.h"
#include "session/cluster_survey.h"
#include "session/session.h"
#include "session/when_healthy.h"
#include "shadow_commands.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

constexpr std::string_view kShadowCosts = R"(A shadow costs the cluster:
  - One snapshot from the leader (up to {}), and then a copy of each write.
  - A learner's place. etcd allows one learner by default (--max-learners), and `kubeadm join` needs
    one, so remove the shadow before you add a control plane node.
  - One HashKV on a follower every five minutes, if the database is smaller than 100 MB.
Do not add it if a deployer promotes or removes learners by itself, as k3s, RKE2, Cluster API and
etcd operators may. A promoted shadow counts towards the quorum.
If etcd 3.5 runs with --enable-v2, any write of the v2 API stops the shadow. Health probes do not.
While the shadow is a member:
  - etcd's corruption checks log warnings about it, and may name a corrupt voter as member 0.
  - If it is down, the cluster's version cannot change, so an upgrade does not complete.
  - Remove it before a downgrade, and before an upgrade to etcd 3.8.

)";

constexpr const char* kNoPlaceForLearner =
    "the cluster allows no further learner; promote or remove one, or raise the voters' --max-learners";

struct NewShadow {
  std::string name = "shadow";
  std::vector<config::Url> peer_urls{};
  std::vector<config::Url> client_urls{};
  /// The arguments after `--`.
  std::vector<std::string> server_flags{};
};

bool any_url_has_tls(const std::vector<config::Url>& urls) {
  return std::ranges::any_of(urls, &config::Url::tls);
}

/// The peer URLs or the client URLs of all members.
std::vector<config::Url> urls_of_members(const ClusterReport& report, bool of_peers) {
  std::vector<config::Url> urls;
  for (const MemberAnswer& answer : report.members)
    for (const std::string& text : of_peers ? answer.member.peerurls() : answer.member.clienturls())
      if (const auto url = config::parse_url(text)) urls.push_back(*url);
  return urls;
}

Outcome<NewShadow> parse_new_shadow(const Flags& flags) {
  NewShadow shadow;
  const std::vector<std::string>& arguments = flags.arguments();
  const std::size_t names = flags.dash_at().value_or(arguments.size());
  if (names > 1) return fail(kBadArgs, "shadow add takes at most one name; put flags for etcdppd after --");
  if (names == 1) shadow.name = arguments.front();
  if (shadow.name.empty() || shadow.name.find_first_of(",=") != std::string::npos)
    return fail(kBadArgs, "the name of a shadow must not be empty, or contain ',' or '='");
  shadow.server_flags.assign(arguments.begin() + static_cast<std::ptrdiff_t>(names), arguments.end());
  for (const auto& [flag, urls] :
       {std::pair{"peer-urls", &shadow.peer_urls}, std::pair{"client-urls", &shadow.client_urls}}) {
    const auto parsed = config::parse_url_list(flags.text(flag));
    if (!parsed) return fail(kBadArgs, fmt::format("--{}: {}", flag, parsed.error().message()));
    *urls = *parsed;
  }
  if (shadow.peer_urls.empty())
    return fail(kBadArgs, "shadow add needs --peer-urls, where the voters will reach the shadow");
  if (shadow.client_urls.empty() && (shadow.peer_urls.front().unix_socket() || shadow.peer_urls.front().port() < 2))
    return fail(kBadArgs, "no client URL can be derived from this peer URL; give --client-urls");
  return shadow;
}

std::optional<std::string> obstacle_to_shadow(const ClusterReport& report, const std::string& name) {
  if (auto obstacle = report.obstacle_to_changes()) return obstacle;
  const std::string see_status = "; see `" + report.command().word("status").text() + "`";
  if (!report.alarms.empty()) return "the cluster has an alarm" + see_status;
  for (const MemberAnswer& answer : report.members) {
    if (answer.member.name() == name)
      return "the cluster already has a member " + go_quote(name) + "; run `shadow remove` first, or give another name";
    if (answer.member.name().empty())
      return "member " + answer.subject() + " was added but has not started; start it, or remove it first";
    if (answer.member.islearner()) continue;
    if (!answer.serves()) return "the voter " + answer.subject() + " does not respond, or is not healthy" + see_status;
    const auto version = server::Version::parse(answer.status->version());
    if (!version || *version < server::kEtcd35 || *version > server::own_version())
      return answer.subject() + " runs version " + answer.status->version() + ", and a shadow needs etcd 3.5 to 3.7";
    if (answer.status->downgradeinfo().enabled()) return "a downgrade is in progress; finish or cancel it first";
  }
  return std::nullopt;
}

Outcome<> check_shadow_addresses(const Flags& flags, const ClusterReport& report, const NewShadow& shadow) {
  const std::vector<config::Url> peers = urls_of_members(report, true), clients = urls_of_members(report, false);
  for (const auto* const own : {&shadow.peer_urls, &shadow.client_urls}) {
    for (const config::Url& url : *own) {
      const auto is_same = [&url](const config::Url& other) {
        return other.host == url.host && other.path == url.path;
      };
      if (std::ranges::any_of(peers, is_same) || std::ranges::any_of(clients, is_same))
        return fail(kBadArgs, "a member already uses " + url.text() + "; choose other --peer-urls or --client-urls");
    }
  }
  if (std::ranges::all_of(peers, &config::Url::tls) && !std::ranges::all_of(shadow.peer_urls, &config::Url::tls))
    return fail(kBadArgs,
                "the voters use TLS, and would send all keys to the shadow without it; use https in --peer-urls");
  const auto is_about_tls = [](const std::string& flag) {
    return flag.contains("cert-file") || flag.contains("auto-tls");
  };
  const bool has_certificate = (!flags.text("peer-cert-file").empty() && !flags.text("peer-key-file").empty()) ||
                               std::ranges::any_of(shadow.server_flags, is_about_tls);
  if (!has_certificate && (any_url_has_tls(shadow.peer_urls) || any_url_has_tls(shadow.client_urls)))
    return fail(kBadArgs, "with TLS, the shadow needs a certificate; give --peer-cert-file and --peer-key-file");
  return {};
}

void add_shadow_tls_flags(const Session& session, const NewShadow& shadow, base::ShellCommand& command) {
  const Flags& flags = session.flags;
  if (flags.text("peer-cert-file").empty()) return;
  const std::string ca =
      flags.changed("peer-trusted-ca-file") ? flags.text("peer-trusted-ca-file") : session.tls().ca_file;
  const auto add = [&](const std::string& prefix, bool verifies_clients) {
    command.flag(prefix + "cert-file", flags.text("peer-cert-file"))
        .flag(prefix + "key-file", flags.text("peer-key-file"));
    if (verifies_clients && !ca.empty()) command.flag(prefix + "trusted-ca-file", ca);
    if (verifies_clients) command.word(prefix + "client-cert-auth");
  };
  if (any_url_has_tls(shadow.peer_urls)) add("--peer-", true);
  if (any_url_has_tls(shadow.client_urls)) add("--", !session.tls().cert_file.empty());
}

std::string listen_urls_text(const std::vector<config::Url>& advertised) {
  std::vector<config::Url> urls;
  for (const config::Url& url : advertised)
    if (std::ranges::count(urls, listening_url(url)) == 0) urls.push_back(listening_url(url));
  return config::join_urls(urls);
}

std::string shadow_start_command(const Session& session, const ClusterReport& report, const NewShadow& shadow) {
  config::InitialCluster cluster;
  cluster[shadow.name] = shadow.peer_urls;
  std::int64_t quota = 0;
  for (const MemberAnswer& answer : report.members) {
    // Names need not be unique in a cluster, but must be in --initial-cluster.
    const std::string name = cluster.contains(answer.member.name()) ? hex(answer.member.id()) : answer.member.name();
    for (const std::string& text : answer.member.peerurls())
      if (const auto url = config::parse_url(text)) cluster[name].push_back(*url);
    if (answer.serves()) quota = quota_of(answer);
  }
  base::ShellCommand command("etcdppd");
  command.word("--shadow").flag("--name", shadow.name);
  for (const char* const flag : {"data-dir", "wal-archive"})
    if (!session.flags.text(flag).empty()) command.flag(std::string("--") + flag, session.flags.text(flag));
  command.flag("--listen-peer-urls", listen_urls_text(shadow.peer_urls))
      .flag("--initial-advertise-peer-urls", config::join_urls(shadow.peer_urls))
      .flag("--listen-client-urls", listen_urls_text(shadow.client_urls))
      .flag("--advertise-client-urls", config::join_urls(shadow.client_urls))
      .flag("--initial-cluster", config::initial_cluster_text(cluster))
      .flag("--initial-cluster-state", "existing");
  // The quota applies after a promotion, when a smaller one would raise the NOSPACE alarm.
  if (quota != 0) command.flag("--quota-backend-bytes", std::to_string(quota));
  if (const std::size_t learners = report.members.size() - report.voters() + 1; learners > 1)
    command.flag("--max-learners", std::to_string(learners));
  add_shadow_tls_flags(session, shadow, command);
  for (const std::string& flag : shadow.server_flags) command.word(flag);
  return command.text();
}

/// HashKV needs the same permission as MemberAdd. For a future revision, it reads no keys and writes nothing.
Outcome<> check_may_add_members(const Session& session, client::Client& voter) {
  etcdserverpb::HashKVRequest request;
  request.set_revision(std::numeric_limits<std::int64_t>::max());
  const auto hashed = voter.hash_kv(request, session.short_call());
  if (hashed || obstacle_of_refusal(hashed.error()) == Obstacle::kRefusal) return {};
  return fail(kError, "no shadow was added: " + client::description(hashed.error()) +
                          "; the cluster has authentication on, so give --user with a user who has the role root");
}

/// The last --max-learners in a command line, or 0.
std::size_t max_learners_in(const std::vector<std::string>& words) {
  std::size_t limit = 0;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::size_t equals = words[i].find('=');
    if (!words[i].starts_with('-') || !words[i].substr(0, equals).ends_with("-max-learners")) continue;
    const bool is_apart = equals == std::string::npos && i + 1 < words.size();
    const auto number = parse_int(is_apart ? words[i + 1] : words[i].substr(equals + 1), 0);
    limit = static_cast<std::size_t>(std::max<std::int64_t>(number.value_or(0), 0));
  }
  return limit;
}

/// No call tells the voters' limit. /debug/vars has their flags, but neither their variables nor their files.
Outcome<> check_place_for_learner(const Session& session, const ClusterReport& report, const NewShadow& shadow) {
  const std::size_t learners = report.members.size() - report.voters();
  if (learners == 0) return {};
  const FetchedPage page = fetch_page(report.serving_endpoints().front(), "/debug/vars", session.tls(),
                                      session.short_call().timeout.value_or(std::chrono::seconds(5)));
  std::vector<std::string> words = shadow.server_flags;
  if (auto variables = nlohmann::json::parse(page.text, nullptr, false); variables.is_object())
    for (const nlohmann::json& word : variables["cmdline"])
      if (word.is_string()) words.push_back(word.get<std::string>());
  if (learners < max_learners_in(words)) return {};
  return fail(kError,
              std::string(kNoPlaceForLearner) +
                  ". If a variable or a file gives them a higher limit, end this command with `-- --max-learners N`");
}

Outcome<std::uint64_t> add_shadow_as_learner(const Session& session, client::Client& voter, const NewShadow& shadow) {
  etcdserverpb::MemberAddRequest request;
  request.set_islearner(true);
  for (const config::Url& url : shadow.peer_urls) request.add_peerurls(url.text());
  const auto added = add_when_healthy([&] { return voter.member_add(request, session.short_call()); });
  if (added) return added->member().id();
  if (client::description(added.error()).contains("too many learner")) return fail(kError, kNoPlaceForLearner);
  return failed(added.error());
}

Outcome<> run_shadow_add(Session& session) {
  auto shadow = parse_new_shadow(session.flags);
  if (!shadow) return std::unexpected(shadow.error());
  const auto report = ask_members(session);
  if (!report) return std::unexpected(report.error());
  if (const auto obstacle = obstacle_to_shadow(*report, shadow->name))
    return fail(kError, "no shadow was added: " + base::printable(*obstacle));
  // A shadow serves all keys, so it uses TLS if the voters do.
  if (shadow->client_urls.empty())
    shadow->client_urls = {
        default_client_url(shadow->peer_urls.front(), any_url_has_tls(urls_of_members(*report, false)))};
  if (auto checked = check_shadow_addresses(session.flags, *report, *shadow); !checked) return checked;
  const auto voter = serving_client(session, *report);
  if (!voter) return std::unexpected(voter.error());
  if (auto checked = check_may_add_members(session, **voter); !checked) return checked;
  const bool dry_run = session.flags.boolean("dry-run");
  if (auto checked = dry_run ? check_place_for_learner(session, *report, *shadow) : Outcome<>(); !checked)
    return checked;

  std::int64_t snapshot_bytes = 0;
  for (const MemberAnswer& answer : report->members)
    if (answer.serves()) snapshot_bytes = std::max(snapshot_bytes, answer.status->dbsize());
  session.io.err << fmt::format(kShadowCosts, size_text(snapshot_bytes)) << std::flush;
  if (dry_run) {
    session.io.err << "This was a dry run, so nothing has changed. The command for the shadow would be:\n\n";
  } else {
    const auto id = add_shadow_as_learner(session, **voter, *shadow);
    if (!id) return std::unexpected(id.error());
    session.io.err << "Added the learner " << hex(*id) << " to cluster " << hex(report->cluster_id)
                   << ". To undo that, run `shadow remove " << hex(*id)
                   << "`.\nStart it with an empty data directory:\n\n";
  }
  session.io.out << shadow_start_command(session, *report, *shadow) << "\n";
  return {};
}

}  // namespace

Command shadow_add_command() {
  return {
      .name = "add",
      .group = nullptr,
      .summary = "Adds a shadow to an etcd cluster, and prints the command that starts it",
      .arguments = "[name] [-- flags for etcdppd]",
      .details =
          "Checks a cluster of etcd 3.5 to 3.7, says what a shadow costs it, and adds a learner. The default name is\n"
          "\"shadow\". Only the start command goes to standard output. The paths in it are for the shadow's machine.",
      .examples = "$ etcdppctl shadow add --peer-urls http://10.0.0.9:2380 --wal-archive /backup/etcd",
      .flags = {{"client-urls", 0, FlagKind::kText, "",
                 "client URLs of the shadow; by default, the port below its peer port"},
                {"data-dir", 0, FlagKind::kText, "", "data directory of the shadow; by default, <name>.etcd"},
                {"dry-run", 0, FlagKind::kBool, "false", "check the cluster and show the costs, but change nothing"},
                {"peer-cert-file", 0, FlagKind::kText, "",
                 "certificate of the shadow, for its peer port and its client port"},
                {"peer-key-file", 0, FlagKind::kText, "", "key of that certificate"},
                {"peer-trusted-ca-file", 0, FlagKind::kText, "",
                 "CA that the shadow trusts; by default, that of --cacert"},
                {"peer-urls", 0, FlagKind::kText, "", "comma separated URLs at which the voters reach the shadow"},
                {"wal-archive", 0, FlagKind::kText, "", "directory or s3://BUCKET/PREFIX for continuous backups"}},
      .run = run_shadow_add,
      .children = {},
      .group_flags = {}};
}

}  // namespace etcdpp::ctl
