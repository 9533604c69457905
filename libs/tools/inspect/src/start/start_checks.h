#pragma once

#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/repair/start_checks.h>

#include "member_files.h"

/// Reads the databases for the checks of a start (repair/start_checks.h), without locks and without changes.
/// tests/e2e/dump_tools/start_verdicts.py compares the verdicts with real starts.
namespace etcdpp::inspect {

/// Whether a start would read this database without an error.
bool start_reads_database(base::Env& env, const std::string& file);

/// Whether restored files lie beside the promises of an earlier member, which a start accepts.
bool is_restored_in_place(base::Env& env, const MemberFiles& files);

/// etcd's database, if the directory has one that is not empty.
base::Result<std::optional<repair::EtcdDatabase>> find_etcd_database(base::Env& env, const MemberFiles& files);

}  // namespace etcdpp::inspect
