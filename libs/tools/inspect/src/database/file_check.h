#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/inspect/database/lost_commit.h>

#include "row_check.h"

namespace etcdpp::inspect::database {

/// What a check of all pages and rows has seen, apart from its problems.
struct FileCheck {
  /// The file was written to meanwhile, so the problems say nothing about it.
  bool in_use = false;
  std::uint64_t unlisted_problems = 0;
  /// The file has a later state than its newest commit, which a crash of etcd may explain.
  std::optional<Problem> later_state{};
  std::uint64_t rows = 0;
  std::uint64_t pages = 0;
  std::optional<std::uint64_t> free_pages{};
};

/// Checks a database as `mvccdump verify` does. The two reports are those of RowCheck.
base::Result<FileCheck> check_file(base::Env& env, const std::string& file, Engine engine, base::ProgressBar& progress,
                                   const RowCheck::Report& damage, const RowCheck::Report& oddity);

}  // namespace etcdpp::inspect::database
