#pragma once

#include <optional>

#include <etcdpp/base/env.h>
#include <etcdpp/config/config.h>
#include <etcdpp/repair/finding.h>

namespace etcdpp::server {

/// The start of a member under a new id (state/replacement.h) asks these questions about its directory.

/// A finding if the directory has files that must be set aside before the member gets a new id: those of the id that
/// its request retires, or, with --self-repair=replace, a database that has lost both its log and its promises.
std::optional<repair::Finding> find_retired_files(const config::Config& config, base::Env& env);

/// Whether a directory without a member may ask for a new id. That needs --self-repair=replace. It must not come from
/// `restore` or `recover`, have etcd's database, or have a --wal-dir that is absent.
bool may_ask_for_new_id(const config::Config& config, base::Env& env);

}  // namespace etcdpp::server
