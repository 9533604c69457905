#pragma once

// Deprecated: use etcdpp/inspect/log/dump.h, which describes these names. The types are not aliases, because the fields
// of Style have another order there. The errors kBadFilter and kTargetExists are those of wal::Errc.

#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/wal/filter.h>

namespace etcdpp::wal {

enum class Ending {
  kIntact = 0,
  kUnreadable = 1,
  kTornTail = 3,
  kDamaged = 4,
  kHiddenData = 5,
  kContradiction = 6,
  kParts = 7
};

using Sink = std::function<bool(base::BytesView)>;

struct DumpHooks {
  std::function<void(std::uint64_t done, std::uint64_t total)> progress;
  std::function<bool(const std::string& path)> settle;
  std::function<bool()> wait;
};

struct Style {
  bool json = false;
  bool color = false;
  bool full = false;
};

struct DumpOptions {
  Style style = {};
  bool frames_only = false;
  bool hex = false;
  bool show_damaged = false;
  std::uint64_t last = 0;
  bool since_snapshot = false;
  bool follow = false;
  Filter filter = {};
};

[[deprecated("use inspect::log::to_string()")]]
const char* to_string(Ending ending);

[[deprecated("use inspect::log::worse()")]]
Ending worse(Ending a, Ending b);

[[deprecated("use inspect::log::dump()")]]
base::Result<Ending> dump(base::Env& env, std::span<const std::string> paths, const DumpOptions& options,
                          const DumpHooks& hooks, const Sink& out);

[[deprecated("use inspect::log::verify()")]]
base::Result<Ending> verify(base::Env& env, std::span<const std::string> paths, const Style& style,
                            const DumpHooks& hooks, const Sink& out);

[[deprecated("use inspect::log::summarise()")]]
base::Result<Ending> summarise(base::Env& env, std::span<const std::string> paths, const Filter& filter,
                               const Style& style, const DumpHooks& hooks, const Sink& out);

[[deprecated("use inspect::log::history()")]]
base::Result<Ending> history(base::Env& env, std::span<const std::string> paths, base::BytesView key,
                             const Style& style, const DumpHooks& hooks, const Sink& out);

[[deprecated("use inspect::log::diff()")]]
base::Result<Ending> diff(base::Env& env, const std::string& path, const std::string& other, const Style& style,
                          const DumpHooks& hooks, const Sink& out);

[[deprecated("use inspect::log::salvage()")]]
base::Result<Ending> salvage(base::Env& env, std::span<const std::string> paths, const std::string& target,
                             const Style& style, const DumpHooks& hooks, const Sink& out);

}  // namespace etcdpp::wal
