// Creates a log. Its directory is never replaced, because it may be a link or a mount point.

#include <algorithm>

#include <etcdpp/base/temporary.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/wal.h>

#include "page_writer.h"
#include "paths.h"
#include "unbegun_segment.h"

namespace etcdpp::wal {

namespace {

/// Whether an interrupted Wal::create(), the Preallocator, or that of etcd leaves a file with this name.
bool is_preallocated(const std::string& name) {
  return name == "0.tmp" || name == "1.tmp" || name == "probe-allocated.tmp" || name == "probe-zeros.tmp";
}

/// Removes what an earlier attempt has left, unless the directory has other files.
base::Result<> remove_leftovers(base::Env& env, const std::string& directory) {
  ETCDPP_ASSIGN(std::vector<std::string> names, env.list(directory));
  std::erase(names, "lost+found");  // the root of a file system has it
  const auto foreign = std::ranges::find_if_not(names, is_preallocated);
  if (foreign != names.end()) return base::Error(Errc::kForeignFiles, directory + "/" + *foreign);
  const std::string prefix = directory + "/";
  for (const std::string& name : names) ETCDPP_TRY(env.remove(prefix + name));
  // etcd and earlier releases create a log under this name. Anything else stays: the operator may have moved it there.
  if (is_unfinished_log(env, directory + ".tmp")) ETCDPP_TRY(env.remove_tree(directory + ".tmp"));
  return {};
}

/// Creates the directory with its missing parents, and makes their names durable.
base::Result<> make_durable_directory(base::Env& env, const std::string& directory) {
  std::vector<std::string> holders = {base::parent_directory(directory)};
  while (!env.exists(holders.back()) && holders.back() != base::parent_directory(holders.back()))
    holders.push_back(base::parent_directory(holders.back()));
  if (auto made = env.make_directories(directory, 0700); !made) {
    if (made.error().code == std::errc::no_such_file_or_directory)
      made.error().context += "; a link in this path leads nowhere: create or mount its target";
    return made;
  }
  for (const std::string& holder : holders) ETCDPP_TRY(env.sync_directory(holder));
  return {};
}

}  // namespace

base::Result<std::unique_ptr<Wal>> Wal::create(base::Env& env, const std::string& path, const Metadata& metadata,
                                               Options options) {
  const std::string directory = without_trailing_slash(path);
  if (exists(env, directory)) return base::Error(Errc::kExists, directory);
  ETCDPP_TRY(make_durable_directory(env, directory));
  ETCDPP_TRY(remove_leftovers(env, directory));

  std::unique_ptr<Wal> wal(new Wal(env, directory, std::move(options)));
  wal->metadata_ = encode_metadata(metadata);
  const std::string unfinished = directory + "/0.tmp";
  const std::string finished = directory + "/" + segment_name({0, 0});
  ETCDPP_ASSIGN(auto file, env.open(unfinished, base::OpenMode::kCreateNew, 0600));
  const auto write = [&]() -> base::Result<> {
    ETCDPP_TRY(file->lock(false));
    ETCDPP_TRY(file->allocate(wal->options_.segment_size));
    wal->writer_ = std::make_unique<PageWriter>(*file, 0, wal->options_);
    wal->held_.push_back({0, 0, segment_name({0, 0}), std::move(file)});
    ETCDPP_TRY(wal->append_heads());
    ETCDPP_TRY(wal->save_snapshot({}));
    return env.rename(unfinished, finished);
  };
  const base::Result<> written = write();
  const base::Result<> durable = written ? env.sync_directory(directory) : written;
  if (!durable) {
    // Nobody may take this for a log, because the next crash may remove it.
    static_cast<void>(env.remove(written ? finished : unfinished));
    base::Error error = durable.error();
    if (!error.context.contains(finished)) error.context += ", while " + finished + " was created";
    return error;
  }
  wal->preallocator_ = std::make_unique<Preallocator>(env, directory, wal->options_.segment_size);
  wal->options_.logger->info("created a new WAL segment", {{"path", finished}});
  return wal;
}

}  // namespace etcdpp::wal
