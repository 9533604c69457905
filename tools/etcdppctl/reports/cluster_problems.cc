// What is wrong with a cluster, according to the answers in a ClusterReport, and what can be done about it now.
#include <algorithm>
#include <set>
#include <utility>

#include "cluster_report.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

namespace pb = etcdserverpb;

/// A follower that is further behind than this may soon need the whole database.
constexpr std::uint64_t kFarBehind = 5000;
/// Free space within a database is worth a defragmentation above this size, if it is more than half.
constexpr std::int64_t kWorthDefragmentation = 256 << 20;
constexpr std::int64_t kSecondsOfDay = 86'400;
constexpr std::int64_t kCertificateWarning = 30 * kSecondsOfDay;

constexpr std::size_t majority_of(std::size_t voters) {
  return voters / 2 + 1;
}

/// A member may be out of this program's reach, and yet be a part of the majority.
bool has_majority(const ClusterReport& report) {
  return report.answering_voters() >= majority_of(report.voters()) ||
         std::ranges::any_of(report.members, [](const MemberAnswer& answer) { return answer.read_error == ""; });
}

bool has_wrong_keys(const ClusterReport& report, const MemberAnswer& answer) {
  const std::vector<std::uint64_t> outvoted = report.dissent().outvoted;
  return answer.diverged() || std::ranges::find(outvoted, answer.member.id()) != outvoted.end();
}

bool has_never_started(const MemberAnswer& answer) {
  return !answer.status && answer.member.name().empty();
}

const EndpointAnswer* endpoint_of_other_cluster(const ClusterReport& report) {
  const auto found = std::ranges::find_if(report.given, [&](const EndpointAnswer& answer) {
    return answer.status && answer.status->header().cluster_id() != report.cluster_id;
  });
  return found == report.given.end() ? nullptr : &*found;
}

/// Why no command should change this cluster now, if that is so.
std::optional<std::string> obstacle_to_changes(const ClusterReport& report) {
  if (const EndpointAnswer* other = endpoint_of_other_cluster(report))
    return "the endpoint " + other->endpoint + " belongs to another cluster than the first one";
  if (!has_majority(report))
    return "only " + std::to_string(report.answering_voters()) + " of " + std::to_string(report.voters()) +
           " voting members answer, so the cluster cannot change anything";
  if (report.serving_endpoints().empty()) return "no member that has a leader serves";
  return std::nullopt;
}

/// Collects the problems of one report.
class Doctor {
 public:
  explicit Doctor(const ClusterReport& report) : report_(report) {
    for (const MemberAnswer& answer : report_.members)
      if (answer.status) newest_ = std::max(newest_, answer.status->raftindex());
  }

  std::vector<Problem> examine() {
    if (auto standstill = report_.standstill()) problems_.push_back(*std::move(standstill));
    look_at_alarms();
    look_at_disks();
    look_at_keys();
    for (const MemberAnswer& answer : report_.members) {
      if (answer.status) {
        look_at_service(answer, *answer.status);
        look_at_size(answer, *answer.status);
        look_at_progress(answer, *answer.status);
        look_at_certificates(answer);
      } else {
        look_at_silence(answer);
      }
    }
    look_at_member_lists();
    look_at_given_endpoints();
    look_at_versions();
    return std::move(problems_);
  }

 private:
  using Commands = std::vector<std::string>;

  void add(std::string what, Commands commands = {}) { problems_.push_back({std::move(what), std::move(commands)}); }
  /// Adds a problem whose command may have to wait.
  void add(std::string what, const base::ShellCommand& command, const std::optional<std::string>& obstacle) {
    if (obstacle) return add(std::move(what) + " That is not possible yet: " + *obstacle + ".");
    add(std::move(what), Commands{command.text()});
  }
  void add_room(std::string what) {
    add(std::move(what), report_.command().word("make-room"), report_.obstacle_to_room());
  }

  void add_replacement(std::string what, const MemberAnswer& lost) {
    const std::string& name = lost.member.name();
    const bool ambiguous = name.starts_with('-') || !base::fits_an_argument(name) ||
                           std::ranges::any_of(report_.members, [&](const MemberAnswer& other) {
                             return &other != &lost && (other.member.name() == name || hex(other.member.id()) == name);
                           });
    add(std::move(what),
        report_.command(lost.member.id()).word("member").word("replace").word(ambiguous ? hex(lost.member.id()) : name),
        report_.obstacle_to_replacement(lost));
  }

  std::optional<std::string> obstacle_to_removal(const MemberAnswer& leaving) const {
    if (auto obstacle = obstacle_to_changes(report_)) return obstacle;
    const std::uint64_t id = leaving.member.id();
    if (leaving.member.islearner() ||
        (report_.answering_voters(id) >= majority_of(report_.voters() - 1) && !report_.serving_endpoints(id).empty()))
      return std::nullopt;
    return "the members that answer would be no majority without it";
  }

  /// `--cluster` would fail at a learner, and at a member that does not answer.
  std::string hash_command() const {
    std::vector<std::string> endpoints;
    for (const MemberAnswer& answer : report_.members)
      if (answer.status && !answer.member.islearner()) endpoints.push_back(answer.endpoint);
    return report_.command_at(endpoints).word("endpoint").word("hashkv").text();
  }

  void look_at_alarms() {
    for (const pb::AlarmMember& alarm : report_.alarms) {
      const MemberAnswer* const member = report_.find(alarm.memberid());
      const std::string name = member ? member->title() : "Member " + hex(alarm.memberid());
      if (alarm.alarm() == pb::NOSPACE && member && has_full_disk(*member)) {
        add_room("The disk of " + name +
                 " is full, so the whole cluster refuses writes. Free space there first. Then clear the alarm.");
      } else if (alarm.alarm() == pb::NOSPACE) {
        add_room(name +
                 " has no space left, so the whole cluster refuses writes. Old revisions take space that can be given "
                 "back.");
      } else {
        look_at_corruption(member, name);
      }
    }
  }

  void look_at_disks() {
    bool puts_refused = false;
    for (const MemberAnswer& answer : report_.members) {
      if (!answer.status) continue;
      puts_refused |= refuses_puts(*answer.status);
      const std::string lack = lack_of_room(*answer.status).value_or("");
      constexpr std::string_view kOwnDisk = "the disk of this member ";
      if (!lack.starts_with(kOwnDisk)) continue;
      add("The disk of " + answer.title() + " " + lack.substr(kOwnDisk.size(), lack.find(';') - kOwnDisk.size()) +
          ". Free space there. The member then goes on by itself.");
    }
    if (puts_refused)
      add_room(
          "No majority of the members has room on its disks, so the cluster refuses puts until it has. If no space can "
          "be freed, delete keys, and remove the history.");
  }

  /// `member` is null if the alarm names none that is in the cluster.
  void look_at_corruption(const MemberAnswer* member, const std::string& name) {
    const std::string what = member ? "The alarm CORRUPT names " + name : "The alarm CORRUPT names no present member";
    const auto disarm = [this](std::uint64_t left_out) {
      return report_.command(left_out).word("alarm").word("disarm");
    };
    const Dissent dissent = report_.dissent();
    if (report_.hashes_compared() && dissent.outvoted.empty() && !dissent.undecided)
      return add(
          what + ", so the cluster refuses writes. But the keys of all voting members are equal now. Clear the alarm.",
          disarm(0), obstacle_to_changes(report_));
    // The leader's periodic check believes the leader, so the alarm may name a member whose keys are right.
    if (!dissent.outvoted.empty() || dissent.undecided)
      return add(what +
                 ", so the cluster refuses writes. Replace the members whose keys are wrong, and run `status` again.");
    Commands commands{hash_command()};
    if (member && !obstacle_to_removal(*member)) {
      commands.push_back(
          report_.command(member->member.id()).word("member").word("remove").word(hex(member->member.id())).text());
      commands.push_back(disarm(member->member.id()).text());
    } else if (!member && !obstacle_to_changes(report_)) {
      commands.push_back(disarm(0).text());
    }
    add(what +
            ", so the cluster refuses writes. Compare the hashes. Remove the member that is wrong, if any, and clear "
            "the alarm.",
        std::move(commands));
  }

  void look_at_keys() {
    for (const MemberAnswer& answer : report_.members) {
      if (!has_wrong_keys(report_, answer)) continue;
      add_replacement(
          "The keys of " + answer.title() + " differ from those of a majority, " +
              (answer.diverged() ? "so it refuses all clients." : "and it still serves them to its clients.") +
              " Replace it, and start it with an empty data directory.",
          answer);
    }
    if (report_.dissent().undecided)
      add("The keys of the members differ, and no majority of them is equal. Find out which members are right, and "
          "replace the others.",
          Commands{hash_command()});
  }

  void look_at_silence(const MemberAnswer& answer) {
    const std::uint64_t id = answer.member.id();
    if (has_never_started(answer)) {
      return add(answer.title() +
                     " was added, but has never started. Start it with the settings that `member add` has printed, or "
                     "remove it.",
                 report_.command().word("member").word("remove").word(hex(id)), obstacle_to_removal(answer));
    }
    if (answer.hidden)
      return add(answer.title() + " cannot be checked: at " + answer.endpoint + ", " + answer.error +
                 ". Give each member its own --advertise-client-urls.");
    std::string what = answer.title() + " does not answer" + (answer.endpoint.empty() ? "" : " at " + answer.endpoint) +
                       ": " + answer.error + ".";
    const std::size_t answering = report_.answering_voters(), needed = majority_of(report_.voters());
    if (answering < needed)
      return add(what + (has_majority(report_)
                             ? " The cluster has a majority, so the member may only be out of reach from here."
                             : ""));
    if (!answer.member.islearner())
      what += answering == needed ? " If one more member fails, nobody can write."
                                  : " The cluster can lose " + std::to_string(answering - needed) + " more.";
    add_replacement(what + " Start it again. If its data are lost, replace it.", answer);
  }

  void look_at_service(const MemberAnswer& answer, const pb::StatusResponse& status) {
    const std::string name = answer.title();
    const std::uint64_t leader = report_.leader();
    if (leader != 0 && status.leader() != leader) {
      add(name +
          (status.leader() == 0 ? " has no leader" : " takes member " + hex(status.leader()) + " for the leader") +
          ", although member " + hex(leader) +
          " leads, so its clients cannot write. Check whether it and the other members reach each other at their peer "
          "URLs.");
    } else if (leader != 0 && !answer.diverged() && !lack_of_room(status) && !answer.read_error.value_or("").empty()) {
      add(name + " does not serve a linearizable read: " + *answer.read_error +
          ". Look at its log, its disk, and its connections to the other members.");
    }
    if (!answer.error.empty())
      add(name + " answers at " + answer.endpoint + ", but not where it tells clients to find it: " + answer.error +
          ". Check its --advertise-client-urls.");
    for (const std::string& error : status.errors())
      if (!alarm_in(error) && !error.contains(kDivergedError) && !is_about_room(error) &&
          !(status.leader() == 0 && error.contains("no leader")))
        add(name + " reports: " + error + ".");
  }

  void look_at_size(const MemberAnswer& answer, const pb::StatusResponse& status) {
    const std::int64_t size = status.islearner() ? size_of_learner(answer, status) : status.dbsize();
    const auto quota = static_cast<double>(status.dbsizequota());
    if (quota > 0 && static_cast<double>(size) > kNearlyFull * quota) {
      add_room("The database of " + answer.title() + " has " + size_text(size) + " of " +
               size_text(status.dbsizequota()) + ". At the limit, the cluster refuses writes. Make room.");
    } else if (!status.islearner() && size > kWorthDefragmentation && status.dbsizeinuse() < size / 2) {
      add("More than half of the database of " + answer.title() + " is free space (" +
              size_text(size - status.dbsizeinuse()) + ").",
          Commands{report_.command_at({answer.endpoint}).word("defrag").text()});
    }
  }

  void look_at_progress(const MemberAnswer& answer, const pb::StatusResponse& status) {
    const std::uint64_t behind = newest_ - std::min(newest_, status.raftappliedindex());
    if (behind > kFarBehind && !lack_of_room(status))
      add(answer.title() + " is " + std::to_string(behind) + " entries behind. Look at its disk and its network.");
    // The leader promotes a learner that has nine tenths of its log.
    if (status.islearner() && status.leader() != 0 && behind < kFarBehind / 10 && behind <= newest_ / 10 &&
        !has_wrong_keys(report_, answer))
      add(answer.title() + " is a learner and has caught up. It votes when it is promoted.",
          report_.command().word("member").word("promote").word(hex(answer.member.id())), obstacle_to_changes(report_));
  }

  void look_at_certificates(const MemberAnswer& answer) {
    std::set<std::string> files;
    for (const CertificateEnd& certificate : answer.page.certificates) {
      const std::int64_t left = certificate.seconds - report_.now_seconds, days = left / kSecondsOfDay;
      if (left > kCertificateWarning || !files.insert(certificate.file).second) continue;
      const std::string when = left <= 0   ? "has expired"
                               : days == 0 ? "expires within a day"
                                           : "expires in " + std::to_string(days) + (days == 1 ? " day" : " days");
      add("The certificate " + certificate.file + " of " + answer.title() + " (" + certificate.use + ") " + when +
          ". Without a valid one, new connections fail. Renew it.");
    }
  }

  void look_at_member_lists() {
    std::map<std::uint64_t, bool> listed;
    for (const MemberAnswer& answer : report_.members) listed[answer.member.id()] = answer.member.islearner();
    for (const MemberAnswer& answer : report_.members)
      if (answer.known_members.value_or(listed) != listed)
        add(answer.title() +
            " has another list of members than this one. If it does not catch up, replace it, because it counts "
            "another majority.");
  }

  void look_at_given_endpoints() {
    // An endpoint may be another name of a member that was named as silent.
    const bool all_answer = std::ranges::all_of(
        report_.members, [](const MemberAnswer& answer) { return answer.status || has_never_started(answer); });
    for (const EndpointAnswer& answer : report_.given) {
      if (!answer.status) {
        if (all_answer)
          add("The endpoint " + answer.endpoint + " does not answer: " + answer.error + "." +
              (report_.members.empty() ? "" : " All members answer elsewhere, so correct the endpoints."));
        continue;
      }
      const pb::ResponseHeader& header = answer.status->header();
      if (header.cluster_id() != report_.cluster_id) {
        add("The endpoint " + answer.endpoint + " belongs to another cluster (" + hex(header.cluster_id()) + ", not " +
            hex(report_.cluster_id) +
            "), so clients with these endpoints see different keys. Correct the endpoints, or the settings of that "
            "member.");
      } else if (!report_.members.empty() && !report_.find(header.member_id())) {
        add("At the endpoint " + answer.endpoint + ", member " + hex(header.member_id()) +
            " answers, which is not in the cluster. Stop it, and correct the endpoints.");
      }
    }
  }

  void look_at_versions() {
    std::set<std::string> versions;
    bool told_of_downgrade = false;
    for (const MemberAnswer& answer : report_.members) {
      if (!answer.status) continue;
      versions.insert(answer.status->version());
      if (answer.status->downgradeinfo().enabled() && !std::exchange(told_of_downgrade, true))
        add("The cluster is prepared for members of version " + answer.status->downgradeinfo().targetversion() +
                ". If you do not want to replace members by older ones, cancel that.",
            report_.command().word("downgrade").word("cancel"), obstacle_to_changes(report_));
    }
    if (versions.size() < 2) return;
    std::string all;
    for (const std::string& version : versions) all += (all.empty() ? "" : ", ") + version;
    add("The members have different versions: " + all + ". That is allowed while you replace one after the other.");
  }

  const ClusterReport& report_;
  std::vector<Problem> problems_;
  std::uint64_t newest_ = 0;
};

}  // namespace

std::vector<Problem> ClusterReport::problems() const {
  return Doctor(*this).examine();
}

std::optional<Problem> ClusterReport::standstill() const {
  const auto with_way_out = [this](const std::string& what) {
    return Problem{what +
                       " Start the members that are missing. If their data are lost, stop all members, and let "
                       "`recover` make a new cluster from the data directories that are left.",
                   {base::ShellCommand(program).word("recover").word("--help").text()}};
  };
  if (members.empty()) {
    const auto answering =
        std::ranges::find_if(given, [](const EndpointAnswer& answer) { return answer.status.has_value(); });
    if (answering == given.end())
      return with_way_out("No member answers. If the endpoints are right, the cluster may have no majority.");
    const std::string what = answering->endpoint + " does not tell the members: " + answering->error + ".";
    if (answering->status->leader() != 0) return Problem{what + " Give the endpoint of a voting member."};
    return with_way_out(what + " It has no leader, so the cluster may have no majority.");
  }
  const std::size_t answering = answering_voters(), needed = majority_of(voters());
  if (answering >= needed || std::ranges::any_of(members, &MemberAnswer::hidden)) {
    if (leader() != 0) return std::nullopt;
    if (answering < needed)
      return Problem{"The cluster has no leader, so nobody can write. Check whether a majority of the members runs."};
    return Problem{
        "The cluster has no leader, although enough members answer. An election takes a second or two; if there is no "
        "leader afterwards, look at the logs for "
        "messages about peers that cannot be reached."};
  }
  // If nobody has tried a read, a leader is the sign of a majority: it steps down without one.
  const bool tried =
      std::ranges::any_of(members, [](const MemberAnswer& answer) { return answer.read_error.has_value(); });
  if (tried ? has_majority(*this) : leader() != 0) return std::nullopt;
  return with_way_out("The cluster has no majority: " + std::to_string(answering) + " of " + std::to_string(voters()) +
                      " voting members answer, and " + std::to_string(needed) + " are needed. Nobody can write.");
}

std::optional<std::string> ClusterReport::obstacle_to_room() const {
  if (auto obstacle = obstacle_to_changes(*this)) return obstacle;
  if (std::ranges::any_of(alarms, [](const pb::AlarmMember& alarm) { return alarm.alarm() == pb::CORRUPT; }))
    return "the alarm CORRUPT must be cleared first";
  // Its alarm would come back at once.
  for (const MemberAnswer& answer : members)
    if (!answer.status && !has_never_started(answer))
      return answer.title() + " does not answer, and must be started or replaced first";
  return std::nullopt;
}

std::optional<std::string> ClusterReport::obstacle_to_replacement(const MemberAnswer& lost) const {
  if (lost.status && !has_wrong_keys(*this, lost))
    return lost.title() + " answers at " + lost.endpoint +
           ", so its data are there; stop it first if you want to replace it nevertheless";
  if (lost.hidden)
    return lost.title() + " may be running: at " + lost.endpoint + ", " + lost.error +
           "; use `member remove` and `member add` if you know that it is lost";
  if (auto obstacle = obstacle_to_changes(*this)) return obstacle;
  // The new member has no data yet, so the others must be able to go on without it. The server counts a new learner
  // like one more voter.
  const std::size_t others = answering_voters(lost.member.id());
  const std::size_t needed = majority_of(voters() + (lost.member.islearner() && voters() > 1 ? 1 : 0));
  if (others < needed)
    return "only " + std::to_string(others) + " other voting members answer, and " + std::to_string(needed) +
           " are needed to add a member";
  if (serving_endpoints(lost.member.id()).empty()) return "no other member that has a leader serves";
  return std::nullopt;
}

}  // namespace etcdpp::ctl
