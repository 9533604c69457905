#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/random.h>
#include <etcdpp/raft/types.h>

#include "agenda.h"
#include "trace.h"

namespace etcdpp::sim {

/// A set of machines, by their numbers: bit i is machine i.
using MachineSet = std::uint32_t;
inline constexpr std::size_t kMostMachines = 10;

/// What happens to messages on their way.
struct Weather {
  base::Duration latency{};  ///< the shortest
  unsigned doublings = 0;    ///< the longest latency is 2^doublings of it
  std::uint64_t lost = 0;    ///< of a thousand messages
  std::uint64_t repeated = 0;
  /// Messages from one machine to another arrive in the order in which they were sent, as in a TCP connection.
  bool ordered = true;
};

/// Directed connections between machines that are cut: to[i] contains the machines that do not hear machine i.
struct Cut {
  std::array<MachineSet, kMostMachines> to{};

  /// Nobody in `here` hears anybody outside of it, or the reverse, or both.
  static Cut between(MachineSet here, MachineSet there, bool here_deaf, bool there_deaf);
};

/// Carries the messages of raft between the machines.
class Network {
 public:
  using Deliver = std::function<void(std::size_t to, raft::Message message)>;
  Network(Agenda& agenda, std::uint64_t seed, Trace& trace, Deliver deliver) : agenda_(agenda), random_(seed), trace_(trace), deliver_(std::move(deliver)) {}

  /// The machine with this number is the member `id`.
  void add(std::size_t machine, raft::NodeId id) { machines_[id] = machine; }
  /// The machine has given up this id.
  void remove(raft::NodeId id) { machines_.erase(id); }
  /// Nothing if nobody was ever at the address of this member.
  std::optional<std::size_t> machine_of(raft::NodeId id) const;
  void send(std::size_t from, std::vector<raft::Message> messages);
  /// Something else than a message of raft: a question to another member, or the answer. It may be lost, but is never
  /// repeated.
  void carry(std::size_t from, std::size_t to, Agenda::Event arrive);

  void set_weather(const Weather& weather) { weather_ = weather; }
  /// From now on, the weather loses no proposal. Nobody repeats one, so each loss costs its client a whole timeout.
  void spare_proposals() { spares_proposals_ = true; }
  /// Each message between these machines takes this time, in addition to what the weather decides.
  void set_distance(std::size_t a, std::size_t b, base::Duration one_way) { links_[a][b].distance = links_[b][a].distance = one_way; }
  /// What a transport would measure: about the shortest of a few round trips.
  base::Duration round_trip(std::size_t a, std::size_t b) const { return 2 * links_[a][b].distance + weather_.latency; }
  /// Several cuts may overlap. Messages that are on their way over them are lost.
  void cut(const Cut& cut) { cuts_.push_back(cut); }
  void mend(const Cut& cut);

  std::uint64_t delivered() const { return delivered_; }
  /// The messages that are on their way between two machines, and the most that ever were.
  std::size_t most_under_way() const { return most_under_way_; }

 private:
  bool passes(std::size_t from, std::size_t to) const;
  void post(std::size_t from, std::size_t to, raft::Message message);
  void travel(std::size_t from, std::size_t to, Agenda::Event arrive);

  Agenda& agenda_;
  base::Random random_;
  Trace& trace_;
  const Deliver deliver_;
  Weather weather_;
  bool spares_proposals_ = false;
  std::vector<Cut> cuts_;
  std::map<raft::NodeId, std::size_t> machines_;
  struct Link {
    base::Duration distance{};
    base::Instant last{};
    std::size_t under_way = 0;
  };
  std::array<std::array<Link, kMostMachines>, kMostMachines> links_{};
  std::uint64_t delivered_ = 0;
  std::size_t most_under_way_ = 0;
};

}  // namespace etcdpp::sim
