#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <etcdpp/backend/fresh_database.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/bolt/reader.h>
#include <etcdpp/exchange/row_check.h>

namespace etcdpp::exchange {

/// Reads the database of a stopped etcd member in order to take it over. It never writes to that file.
///
/// It checks every row (RowCheck), while etcd's file is still in its place.
/// bbolt stores no checksums of rows, so a changed value is not noticed, neither here nor in etcd.
/// Threads: one. Errors: kBadRow, kInUse, and those of bolt for a damaged file, with the page.
class Import {
 public:
  static base::Result<std::unique_ptr<Import>> open(base::Env& env, const std::string& path);

  const EtcdFacts& facts() const { return facts_; }

  /// Receives the number of bytes read so far, and the total.
  using Progress = std::function<void(std::uint64_t done, std::uint64_t total)>;
  base::Result<> copy_to(const RowSink& sink, const Progress& progress = {});
  /// Copies the rows into `fresh`. The caller then calls FreshDatabase::finish().
  base::Result<> copy_to(backend::FreshDatabase& fresh, const Progress& progress = {});
  std::uint64_t rows() const { return rows_; }

 private:
  explicit Import(std::unique_ptr<bolt::Reader> reader) : reader_(std::move(reader)) {}
  base::Result<> read_facts();

  std::unique_ptr<bolt::Reader> reader_;
  EtcdFacts facts_;
  std::uint64_t rows_ = 0;
};

}  // namespace etcdpp::exchange
