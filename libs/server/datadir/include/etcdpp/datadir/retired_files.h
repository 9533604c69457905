#pragma once

#include <optional>

#include <etcdpp/base/env.h>
#include <etcdpp/config/config.h>
#include <etcdpp/repair/finding.h>

namespace etcdpp::server {

/// Checks of the data directory for a member that rejoins its cluster with a new id (state/replacement.h).

/// Reports files that must be moved away first: those of the old id that `member/REPLACING` names, or, with
/// --self-repair=replace, a database that has neither a WAL nor a promises file.
std::optional<repair::Finding> find_retired_files(const config::Config& config, base::Env& env);

/// Whether an empty member may request a new id. That needs --self-repair=replace. The directory must not come from
/// `restore` or `recover`, have etcd's database, or have a --wal-dir that is absent.
bool may_ask_for_new_id(const config::Config& config, base::Env& env);

}  // namespace etcdpp::server
