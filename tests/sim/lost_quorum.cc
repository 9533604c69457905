#include "lost_quorum.h"

#include <fmt/format.h>

#include <bit>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include <etcdpp/backend/backend.h>
#include <etcdpp/base/shell_command.h>
#include <etcdpp/mvcc/errc.h>
#include <etcdpp/mvcc/revision.h>
#include <etcdpp/wal/wal.h>

#include "machine.h"

namespace etcdpp::sim {

namespace {

/// Copies a tree from a simulated disk to the real one, and returns whether it has any file.
bool copy_to_real_disk(base::Env& env, const std::string& from, const std::string& to) {
  bool any = false;
  for (const std::string& name : env.list(from).value_or(std::vector<std::string>())) {
    const std::string source = fmt::format("{}/{}", from, name), target = fmt::format("{}/{}", to, name);
    if (env.list(source)) {
      any |= copy_to_real_disk(env, source, target);
      continue;
    }
    const auto file = env.open(source, base::OpenMode::kReadOnly).value();
    std::string bytes(file->size().value(), '\0');
    bytes.resize(file->read_at(0, bytes.data(), bytes.size()).value());
    std::filesystem::create_directories(to);
    std::ofstream(target, std::ios::binary) << bytes;
    any |= name.ends_with(".wal") || name.ends_with(".lmdb");
  }
  return any;
}

/// Returns the output if the command fails.
std::string failure_of_command(const base::ShellCommand& command) {
  // NOLINTNEXTLINE(cert-env33-c): ShellCommand has quoted every word
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> pipe(::popen((command.text() + " 2>&1").c_str(), "r"), ::pclose);
  if (!pipe) return "it cannot be started";
  std::string output;
  for (int byte = 0; (byte = std::fgetc(pipe.get())) != EOF;) output += static_cast<char>(byte);
  return ::pclose(pipe.release()) == 0 ? "" : "it fails: " + output;
}

/// Returns how the recovered keys differ from the model's. Entries that were not committed may have changed some.
base::Result<std::string> difference_from_model(const std::string& data_dir, const Model& model) {
  ETCDPP_ASSIGN(const wal::Metadata owner, wal::read_metadata(base::posix_env(), data_dir + "/member/wal"));
  const base::SystemClock clock;
  std::map<std::string, std::string> committed;
  std::set<std::string> changed_later;
  const auto note = [&](base::BytesView key, base::BytesView value) -> base::Result<> {
    ETCDPP_ASSIGN(const mvcc::RowKey row, mvcc::decode_row_key(key));
    mvccpb::KeyValue kv;
    if (!kv.ParseFromString(std::string(value))) return base::Error(mvcc::Errc::kBadRow);
    if (row.revision.main > model.revision())
      changed_later.insert(kv.key());
    else if (row.tombstone)
      committed.erase(kv.key());
    else
      committed[kv.key()] = value;
    return {};
  };
  ETCDPP_ASSIGN(const auto database, backend::Backend::open({.data_dir = data_dir,
                                                             .env = &base::posix_env(),
                                                             .clock = &clock,
                                                             .logger = &base::null_logger(),
                                                             .cluster_id = owner.cluster_id,
                                                             .member_id = owner.node_id},
                                                            note));
  for (const mvccpb::KeyValue& kv : model.range("", std::string_view("\0", 1), model.revision())) {
    const auto found = committed.extract(kv.key());
    if (found ? found.mapped() != kv.SerializeAsString() : !changed_later.contains(kv.key()))
      return fmt::format("it lacks revision {} of {}", kv.mod_revision(), kv.key());
  }
  return committed.empty() ? std::string() : "it brings back " + committed.begin()->first;
}

/// Returns what is wrong with the result of `recover`, or nothing.
std::string failure_of_recover(World& world, const Model& model, const std::string& place) {
  base::ShellCommand command((std::filesystem::read_symlink("/proc/self/exe").parent_path() / "etcdppctl").string());
  command.word("recover").flag("--output", place + "/new").flag("--bump-revision", "0");
  command.flag("--initial-cluster", "only=http://127.0.0.1:2380");
  for (Machine* machine : world.machines) {
    const std::string copy = place + "/" + machine->name();
    const config::Config& config = machine->config();
    bool any = false;
    machine->disk().observe([&](base::Env& env) {
      any = copy_to_real_disk(env, config.data_dir, copy);
      if (!config.wal_dir.empty()) any |= copy_to_real_disk(env, config.wal_dir, copy + "/member/wal");
    });
    if (any) command.path(copy);
  }
  world.trace.note("recovers from copies of all data directories");
  if (std::string failure = failure_of_command(command); !failure.empty()) return failure;
  const auto difference = difference_from_model(place + "/new/only.etcd", model);
  return difference ? *difference : difference.error().message();
}

}  // namespace

void judge_lost_quorum(World& world, MachineSet voters, const Replay& replay, const std::string& directory) {
  int damaged = 0;
  for (std::size_t i = 0; i < world.machines.size(); ++i) {
    Machine& machine = *world.machines[i];
    machine.go_down(Machine::End::kKilled, std::chrono::hours(1));
    // Corruption that has only been a flag so far reaches the file.
    machine.disk().restart(Disk::Restart::kProcessKilled, test::FaultEnv::Loss::kNone);
    machine.repairs().strike();
    if ((voters >> i & 1U) != 0 && machine.repairs().has_lost_entries()) ++damaged;
  }
  const std::string place = directory + "/recovery";
  const std::string failure = failure_of_recover(world, replay.model, place);
  if (failure.empty())
    ++world.repairs.recovered;
  else if (damaged > std::popcount(voters) / 2)
    ++world.repairs.lost_by_majority;
  else
    world.violate(
        fmt::format("the quorum is lost, and only {} of {} voters have lost entries. But as for `recover`, {}", damaged,
                    std::popcount(voters), failure));
  std::filesystem::remove_all(place);
}

}  // namespace etcdpp::sim
