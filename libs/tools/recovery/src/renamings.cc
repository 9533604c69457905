#include "renamings.h"

#include <algorithm>
#include <cstdint>
#include <sstream>

#include <etcdpp/base/crc32c.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/recovery/volumes.h>

#include "paths.h"

namespace etcdpp::recovery {

namespace {

/// Each write to a database changes its first pages, and a new log is much shorter than this.
constexpr std::size_t kFingerprintBytes = 256u << 10;
constexpr std::size_t kLongestNotes = 64u << 10;
/// A data directory is not as deep as this.
constexpr int kDeepestTree = 16;

/// Continues a checksum with the names and sizes of all files in a tree, and with their beginnings.
base::Result<std::uint32_t> fingerprint(base::Env& env, const std::string& path, std::uint32_t sum = 0, int depth = 0) {
  if (const auto names = env.list(path)) {
    for (const std::string& name : *names) {
      sum = base::crc32c(sum, name);
      if (depth == kDeepestTree) continue;
      ETCDPP_ASSIGN(sum, fingerprint(env, std::string(path).append("/").append(name), sum, depth + 1));
    }
    return sum;
  }
  ETCDPP_ASSIGN(const auto file, env.open(path, base::OpenMode::kReadOnly));
  ETCDPP_ASSIGN(const std::uint64_t size, file->size());
  std::string begin(std::min<std::uint64_t>(size, kFingerprintBytes), '\0');
  ETCDPP_TRY(file->read_at(0, begin.data(), begin.size()));
  return base::crc32c(base::crc32c(sum, std::to_string(size)), begin);
}

struct NotedRenaming {
  Renaming names;
  std::string fingerprint;
};

/// Each renaming has three fields, each of which ends with a zero byte.
base::Result<std::vector<NotedRenaming>> read_notes(base::File& notes) {
  std::string text(kLongestNotes, '\0');
  ETCDPP_ASSIGN(const std::size_t size, notes.read_at(0, text.data(), text.size()));
  std::istringstream fields(text.substr(0, size));
  std::vector<NotedRenaming> noted;
  for (NotedRenaming next; std::getline(fields, next.names.from, '\0') && std::getline(fields, next.names.to, '\0') &&
                           std::getline(fields, next.fingerprint, '\0');)
    noted.push_back(next);
  return noted;
}

}  // namespace

base::Result<> rename_all(base::Env& env, const std::vector<Renaming>& renamings, base::File& notes) {
  if (renamings.size() > 1) {
    std::string text;
    for (const Renaming& renaming : renamings) {
      ETCDPP_ASSIGN(const std::uint32_t sum, fingerprint(env, renaming.from));
      for (const std::string& field : {renaming.from, renaming.to, std::to_string(sum)}) text.append(field) += '\0';
    }
    ETCDPP_TRY(notes.write_at(0, text));
    ETCDPP_TRY(notes.sync_all());
  }
  for (const Renaming& renaming : renamings) ETCDPP_TRY(rename_durably(env, renaming.from, renaming.to));
  return {};
}

base::Result<> take_back(base::Env& env, base::File& notes, const std::vector<std::string>& ours) {
  ETCDPP_ASSIGN(std::vector<NotedRenaming> noted, read_notes(notes));
  // If the last one is done, the result is complete, and a member may have started from it.
  if (noted.empty() || !env.exists(noted.back().names.from)) return {};
  for (; !noted.empty(); noted.pop_back()) {
    const auto& [from, to] = noted.back().names;
    const std::string place = real_path(env, to);
    if (std::ranges::none_of(ours, [&place](const std::string& directory) { return is_within(place, directory); }))
      continue;
    if (env.exists(from) || !env.exists(base::parent_directory(from))) continue;
    const auto sum = fingerprint(env, to);
    if (!sum || std::to_string(*sum) != noted.back().fingerprint) continue;
    ETCDPP_TRY(rename_durably(env, to, from));
    ETCDPP_TRY(env.sync_directory(base::parent_directory(to)));
  }
  ETCDPP_TRY(notes.truncate(0));
  return notes.sync_all();
}

}  // namespace etcdpp::recovery
