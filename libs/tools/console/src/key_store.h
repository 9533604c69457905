#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/console/console.h>
#include <etcdpp/inspect/database/cataloged_file.h>

#include "answer.h"
#include "deleted_prefixes.h"

namespace etcdpp::console {

using inspect::database::KeyCatalog;

/// The keys of one database or of the cluster, as they were when it was read. Threads: one at a time.
class KeyStore {
 public:
  /// If damage ends the reading, it reads what `mvccdump salvage` rescues instead.
  static base::Result<KeyStore> of_file(base::Env& env, const Subject& subject, const std::string& path,
                                        base::ProgressBar& progress);
  /// Reads a snapshot. With a prefix, or if the user may not save one, it asks for the changes instead.
  static base::Result<KeyStore> of_cluster(base::Env& env, const Subject& subject, base::ProgressBar& progress);

  const KeyCatalog& catalog() const { return file_.catalog; }
  /// Findings that say why the keys may not be the whole truth.
  const std::vector<Json>& caveats() const { return caveats_; }

  /// The row of a put, for mvcc::decode_key_value().
  base::Result<base::Bytes> row(base::BytesView key, const KeyCatalog::Change& put) const;
  Answer lease(std::int64_t id) const;

  /// The command that undoes a deletion, or that makes the value of a put the present one. It is empty if there is
  /// nothing to do, or if no command can name the key.
  std::string undo_command(const KeyCatalog::Key& key, const KeyCatalog::Change& change) const;
  /// The same for all keys of a prefix.
  std::string undo_command(const DeletedPrefix& deleted) const;
  /// The prefix of all keys that were read.
  base::BytesView prefix() const { return subject_->prefix; }
  /// The command that removes the history of the cluster. It is empty for a file.
  std::string compaction_command() const;

 private:
  KeyStore(const Subject& subject, std::string path, inspect::database::CatalogedFile file);
  /// `undelete` with its source and `flags`, for a key or prefix. It is empty if no argument can be that name.
  std::string undelete_command(base::BytesView name, const std::vector<std::string>& flags) const;

  const Subject* subject_;
  /// Empty for the cluster.
  std::string path_;
  /// It has no source if the changes came from the cluster.
  inspect::database::CatalogedFile file_;
  std::vector<Json> caveats_;
};

}  // namespace etcdpp::console
