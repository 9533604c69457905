#include <etcdpp/wal/wal.h>

#include <etcdpp/inspect/log/dump.h>
#include <etcdpp/inspect/log/errc.h>
#include <etcdpp/inspect/log/records.h>
#include <etcdpp/wal/dump.h>
#include <etcdpp/wal/snapshot_file.h>

namespace etcdpp::wal {

namespace {

namespace log = inspect::log;

log::Ending current(Ending ending) {
  return static_cast<log::Ending>(ending);
}
log::DumpHooks current(const DumpHooks& hooks) {
  return {hooks.progress, hooks.settle, hooks.wait};
}
log::Style current(const Style& style) {
  return {.json = style.json, .color = style.color, .full = style.full};
}

std::optional<log::NumberRange> current(const std::optional<NumberRange>& range) {
  if (!range) return std::nullopt;
  return log::NumberRange{range->from, range->to};
}

log::Filter current(const Filter& filter) {
  return {.index = current(filter.index),
          .term = current(filter.term),
          .size = current(filter.size),
          .types = filter.types,
          .kinds = filter.kinds,
          .key = filter.key,
          .prefix = filter.prefix,
          .lease = filter.lease,
          .user = filter.user};
}

log::DumpOptions current(const DumpOptions& options) {
  return {.style = current(options.style),
          .frames_only = options.frames_only,
          .hex = options.hex,
          .show_damaged = options.show_damaged,
          .last = options.last,
          .since_snapshot = options.since_snapshot,
          .follow = options.follow,
          .filter = current(options.filter)};
}

base::Error former(base::Error error) {
  if (error.code == log::Errc::kBadFilter) error.code = Errc::kBadFilter;
  if (error.code == log::Errc::kTargetExists) error.code = Errc::kTargetExists;
  return error;
}

base::Result<Ending> former(const base::Result<log::Ending>& ending) {
  if (!ending) return former(ending.error());
  return static_cast<Ending>(*ending);
}

}  // namespace

bool Filter::empty() const {
  return current(*this).empty();
}

std::optional<NumberRange> parse_range(std::string_view text, bool units) {
  const auto range = log::parse_range(text, units);
  if (!range) return std::nullopt;
  return NumberRange{range->from, range->to};
}

base::Result<> validate(const Filter& filter) {
  if (const auto valid = log::validate(current(filter)); !valid) return former(valid.error());
  return {};
}

const char* to_string(Ending ending) {
  return log::to_string(current(ending));
}

Ending worse(Ending a, Ending b) {
  return static_cast<Ending>(log::worse(current(a), current(b)));
}

base::Result<Ending> dump(base::Env& env, std::span<const std::string> paths, const DumpOptions& options,
                          const DumpHooks& hooks, const Sink& out) {
  return former(log::dump(env, paths, current(options), current(hooks), out));
}

base::Result<Ending> verify(base::Env& env, std::span<const std::string> paths, const Style& style,
                            const DumpHooks& hooks, const Sink& out) {
  return former(log::verify(env, paths, current(style), current(hooks), out));
}

base::Result<Ending> summarise(base::Env& env, std::span<const std::string> paths, const Filter& filter,
                               const Style& style, const DumpHooks& hooks, const Sink& out) {
  return former(log::summarise(env, paths, current(filter), current(style), current(hooks), out));
}

base::Result<Ending> history(base::Env& env, std::span<const std::string> paths, base::BytesView key,
                             const Style& style, const DumpHooks& hooks, const Sink& out) {
  return former(log::history(env, paths, key, current(style), current(hooks), out));
}

base::Result<Ending> diff(base::Env& env, const std::string& path, const std::string& other, const Style& style,
                          const DumpHooks& hooks, const Sink& out) {
  return former(log::diff(env, path, other, current(style), current(hooks), out));
}

base::Result<Ending> salvage(base::Env& env, std::span<const std::string> paths, const std::string& target,
                             const Style& style, const DumpHooks& hooks, const Sink& out) {
  return former(log::salvage(env, paths, target, current(style), current(hooks), out));
}

base::Result<EtcdRelease> minimal_version(base::Env& env, const std::string& directory, std::uint64_t behind) {
  ETCDPP_ASSIGN(const unsigned version, log::version_for_log(env, directory, behind));
  return EtcdRelease{version / 100, version % 100};
}

base::Result<> remove_database_snapshots_below(base::Env& env, const std::string& directory, std::uint64_t index) {
  ETCDPP_ASSIGN(const std::vector<std::string> names, env.list(directory));
  const std::string folder = directory + "/";
  for (const std::string& name : names) {
    if (const auto at = parse_database_snapshot_name(name); at && *at < index) ETCDPP_TRY(env.remove(folder + name));
  }
  return {};
}

}  // namespace etcdpp::wal
