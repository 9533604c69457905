#include <etcdpp/inspect/database/files.h>

#include <algorithm>
#include <charconv>

#include <nlohmann/json.hpp>

#include <etcdpp/inspect/database/lost_commit.h>

#include "key_rows.h"
#include "one_commit.h"
#include "quiet_run.h"

namespace etcdpp::inspect::database {

namespace {

/// The first problem that `verify` has printed.
std::string first_problem(const std::string& printed) {
  const auto line = nlohmann::json::parse(printed.substr(0, printed.find('\n')), nullptr, false);
  const auto text = [&](const char* name) { return line.is_object() && line.contains(name) && line[name].is_string() ? line[name].get<std::string>() : std::string(); };
  return text("where").empty() ? "the database is damaged" : text("where") + ": " + text("problem");
}

std::optional<MemberRow> read_member(const Row& row) {
  MemberRow member;
  const auto [end, error] = std::from_chars(row.key.data(), row.key.data() + row.key.size(), member.id, 16);
  const auto json = nlohmann::json::parse(row.value, nullptr, false);
  if (error != std::errc() || end != row.key.data() + row.key.size() || !json.is_object()) return std::nullopt;
  if (const auto name = json.find("name"); name != json.end() && name->is_string()) member.name = name->get<std::string>();
  if (const auto learner = json.find("isLearner"); learner != json.end() && learner->is_boolean()) member.is_learner = learner->get<bool>();
  return member;
}

/// Returns false if the row of the index is damaged.
base::Result<bool> read_position(Source& source, FileState& state) {
  if (const auto facts = source.facts()) {
    state.cluster_id = facts->cluster_id;
    state.member_id = facts->member_id;
  }
  bool has_sound_index = true;
  ETCDPP_TRY(source.scan(Bucket::kMeta, [&](const Row& row) -> base::Result<> {
    if (row.value.size() != 8 || !row.intact) {
      has_sound_index = has_sound_index && row.key != backend::meta_key::kConsistentIndex;
      return {};
    }
    if (row.key == backend::meta_key::kConsistentIndex) state.consistent_index = base::get_be64(row.value.data());
    if (row.key == backend::meta_key::kTerm) state.term = base::get_be64(row.value.data());
    return {};
  }));
  ETCDPP_TRY(source.scan(Bucket::kMembers, [&](const Row& row) -> base::Result<> {
    if (auto member = read_member(row)) state.members.push_back(*std::move(member));
    return {};
  }));
  return has_sound_index;
}

base::Result<> read_rows(Source& source, FileState& state) {
  ETCDPP_TRY(read_position(source, state));
  ETCDPP_ASSIGN(const CompactionMarks marks, read_compaction_marks(source));
  state.revision = std::max(std::int64_t{1}, marks.in_force());
  return source.scan(Bucket::kKey, [&](const Row& row) -> base::Result<> {
    if (const auto at = mvcc::decode_row_key(row.key)) state.revision = std::max(state.revision, at->revision.main);
    return {};
  });
}

}  // namespace

base::Result<FileState> state_of_file(base::Env& env, const std::string& path, base::ProgressBar& progress) {
  FileState state;
  QuietRun check(env, options_for(path), progress);
  ETCDPP_ASSIGN(const Exit verdict, verify_command(check.context));
  state.in_use = verdict == Exit::kNoVerdict;
  if (verdict == Exit::kDamage) state.damage = first_problem(check.printed());
  ETCDPP_ASSIGN(const std::string file, find_database(env, path));
  // An ordinary crash of etcd may leave this, and the newest commit is then valid. `verify` lists it last.
  if (const auto lost = state.damage.empty() ? std::nullopt : find_lost_commit(env, file); lost && !lost->certain)
    if (state.damage == lost->problem.where + ": " + lost->problem.what) state.damage.clear();
  const auto source = open_moving_source(env, file);
  if (!source) return state;
  if (const auto read = read_rows(**source, state); !read && state.damage.empty()) return read.error();
  return state;
}

base::Result<FileState> state_of_verified_file(base::Env& env, const std::string& path) {
  ETCDPP_ASSIGN(const auto source, open_moving_source(env, path));
  FileState state;
  ETCDPP_TRY(read_rows(*source, state));
  return state;
}

base::Result<FileState> position_of_file(base::Env& env, const std::string& path) {
  ETCDPP_ASSIGN(const std::string file, find_database(env, path));
  ETCDPP_ASSIGN(const auto source, open_moving_source(env, file));
  FileState state;
  ETCDPP_ASSIGN(const bool has_sound_index, read_position(*source, state));
  if (!has_sound_index) return base::Error(std::make_error_code(std::errc::io_error), file + ": the row of the index is damaged");
  return state;
}

base::Result<KeyCount> count_keys(base::Env& env, const std::string& path, base::ProgressBar& progress) {
  QuietRun run(env, options_for(path), progress);
  ETCDPP_ASSIGN(const auto source, run.context.open_only(path));
  source->show(progress, "counting keys");
  ETCDPP_ASSIGN(const KeySpace space, key_space_at(run.context, *source, 0, {}));
  return KeyCount{space.revision, space.keys.size()};
}

base::Result<> export_file(base::Env& env, const std::string& path, const std::string& to, bool snapshot, base::ProgressBar& progress) {
  Options options = options_for(path);
  options.bbolt = to;
  options.snapshot = snapshot;
  QuietRun run(env, options, progress);
  ETCDPP_ASSIGN(const Exit exit, export_command(run.context));
  if (exit == Exit::kNoVerdict) return base::Error(std::make_error_code(std::errc::device_or_resource_busy), path + ": a member writes to this database; stop it first");
  if (run.context.bad_checksums > 0) return base::Error(std::make_error_code(std::errc::io_error), path + " has damaged rows, which `mvccdump verify` lists");
  return {};
}

base::Result<> salvage_file(base::Env& env, const std::string& path, const std::string& to, bool snapshot, base::ProgressBar& progress) {
  Options options = options_for(path);
  options.other = to;
  options.snapshot = snapshot;
  QuietRun run(env, options, progress);
  ETCDPP_ASSIGN(const Exit exit, salvage_command(run.context));
  if (exit == Exit::kCannot) return base::Error(std::make_error_code(std::errc::io_error), path + ": nothing in this database can be read");
  return {};
}

}  // namespace etcdpp::inspect::database
