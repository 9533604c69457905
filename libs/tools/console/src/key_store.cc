#include "key_store.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <etcdpp/inspect/database/files.h>
#include <etcdpp/inspect/database/lost_commit.h>
#include <etcdpp/inspect/log_rest.h>

namespace etcdpp::console {

namespace {

using inspect::database::CatalogedFile;

/// Linux refuses an argument above 128 KiB.
constexpr std::size_t kLongestArgument = 100'000;

base::Result<CatalogedFile> ask_for_changes(const Subject& subject, base::ProgressBar& progress) {
  KeyCatalog::Builder builder;
  mvcc::Revision last;
  progress.begin("reading the changes", 0);
  const auto add = [&](const mvcc::KeyValue& kv, bool deleted) {
    last = {kv.mod_revision, kv.mod_revision == last.main ? last.sub + 1 : 0};
    const std::size_t bytes = deleted ? mvcc::kTombstoneRowKeyBytes + mvcc::encoded_size({.key = kv.key, .value = {}})
                                      : mvcc::kRowKeyBytes + mvcc::encoded_size(kv);
    progress.add(bytes);
    builder.add(kv.key, {last, deleted}, bytes);
  };
  ETCDPP_ASSIGN(const LiveCluster::Revisions revisions, subject.cluster->read_changes(subject.prefix, add));
  return CatalogedFile{nullptr, builder.finish(std::max(revisions.newest, last.main), revisions.compacted)};
}

std::string verify_command_for(const std::string& path) {
  return base::ShellCommand("mvccdump").word("verify").path(path).text();
}

std::vector<Json> caveats_of_file(base::Env& env, const std::string& path, const CatalogedFile& file) {
  std::vector<Json> caveats;
  if (file.damaged_rows > 0)
    caveats.push_back(finding("Damaged rows are left out here: " + std::to_string(file.damaged_rows) + ".",
                              {verify_command_for(path)}));
  if (const auto lost = inspect::database::find_lost_commit(env, file.source->path()))
    caveats.push_back(finding("This may be an old state: " + lost->problem.where + " " + lost->problem.what + ".",
                              {verify_command_for(path)}));
  return caveats;
}

void add_missing_writes(base::Env& env, const std::string& path, std::vector<Json>& caveats) {
  const auto rest = inspect::database::find_log_rest(env, path);
  if (!rest || rest->shortfall().empty()) return;
  const std::string text = "The last writes may be missing here: " + rest->shortfall() + ".";
  if (const auto remedy = rest->remedy(env))
    caveats.push_back(
        finding(text + " If the member is stopped, this command applies the log to a copy.", {remedy->command}));
  else
    caveats.push_back(finding(text, {}));
}

}  // namespace

KeyStore::KeyStore(const Subject& subject, std::string path, CatalogedFile file)
    : subject_(&subject), path_(std::move(path)), file_(std::move(file)) {}

base::Result<KeyStore> KeyStore::of_file(base::Env& env, const Subject& subject, const std::string& path,
                                         base::ProgressBar& progress) {
  auto file = CatalogedFile::open(env, path, subject.prefix, progress);
  if (file) {
    KeyStore store(subject, path, std::move(*file));
    store.caveats_ = caveats_of_file(env, path, store.file_);
    add_missing_writes(env, path, store.caveats_);
    return store;
  }
  if (inspect::database::is_overtaken(file.error())) return file.error();
  const base::Result<> rescued = subject.in_scratch([&](const std::string& directory) -> base::Result<> {
    ETCDPP_TRY(inspect::database::salvage_file(env, path, directory + "/db", false, progress));
    ETCDPP_ASSIGN(file, CatalogedFile::open(env, directory + "/db", subject.prefix, progress));
    return {};
  });
  if (!rescued) return refusal(message_of(file.error()) + ". Nothing was rescued: " + message_of(rescued.error()));
  KeyStore store(subject, path, std::move(*file));
  store.caveats_.push_back(
      finding("The database is damaged, so these are the keys that can be rescued. Some may be missing or old.",
              {base::ShellCommand("mvccdump").word("salvage").path(path).path("rescued.db").text()}));
  add_missing_writes(env, path, store.caveats_);
  return store;
}

base::Result<KeyStore> KeyStore::of_cluster(base::Env& env, const Subject& subject, base::ProgressBar& progress) {
  // A snapshot comes first, because etcd needs quadratic time to send a long history to a watcher.
  std::optional<CatalogedFile> file;
  if (subject.prefix.empty()) {
    ETCDPP_TRY(subject.in_scratch([&](const std::string& directory) -> base::Result<> {
      ETCDPP_ASSIGN(const bool saved, subject.cluster->save_snapshot(directory + "/db", progress));
      if (!saved) return {};
      ETCDPP_ASSIGN(file, CatalogedFile::open(env, directory + "/db", {}, progress));
      return {};
    }));
  }
  if (!file) {
    ETCDPP_ASSIGN(file, ask_for_changes(subject, progress));
  }
  return KeyStore(subject, "", *std::move(file));
}

base::Result<base::Bytes> KeyStore::row(base::BytesView key, const KeyCatalog::Change& put) const {
  return file_.source ? file_.row(put) : subject_->cluster->row(key, std::max(put.main, catalog().compacted()));
}

Answer KeyStore::lease(std::int64_t id) const {
  if (subject_->cluster) {
    ETCDPP_ASSIGN(const auto found, subject_->cluster->lease(id));
    if (!found) return Json{{"ended", true}};
    return Json{{"granted", found->granted_seconds}, {"remaining", found->remaining_seconds}};
  }
  ETCDPP_ASSIGN(const auto seconds, file_.granted_seconds(id));
  return seconds ? Json{{"granted", *seconds}} : Json{{"ended", true}};
}

std::string KeyStore::undo_command(const KeyCatalog::Key& key, const KeyCatalog::Change& change) const {
  const bool newest = &change == &key.changes.back();
  const bool has_value = !change.deleted || &change != &key.changes.front();
  if (!has_value || (newest && !change.deleted && subject_->cluster)) return {};
  if (newest && change.deleted) return undelete_command(key.name, {});
  const std::int64_t revision = std::max(change.deleted ? change.main - 1 : change.main, catalog().compacted());
  return undelete_command(key.name, {"--rev", std::to_string(revision), "--overwrite"});
}

std::string KeyStore::undo_command(const DeletedPrefix& deleted) const {
  return undelete_command(deleted.prefix, {"--rev", std::to_string(deleted.first - 1), "--prefix"});
}

std::string KeyStore::undelete_command(base::BytesView name, const std::vector<std::string>& flags) const {
  if (!base::fits_an_argument(name) || name.size() > kLongestArgument) return {};
  base::ShellCommand command = subject_->command;
  command.word("undelete");
  if (!path_.empty()) command.flag("--from", path_);
  for (const std::string& flag : flags) command.word(flag);
  if (name.starts_with('-')) command.word("--");
  return command.word(name).text();
}

std::string KeyStore::compaction_command() const {
  if (!subject_->cluster || catalog().compacted() == catalog().revision()) return {};
  return base::ShellCommand(subject_->command).word("compaction").word(std::to_string(catalog().revision())).text();
}

}  // namespace etcdpp::console
