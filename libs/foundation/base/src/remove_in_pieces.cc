#include <etcdpp/base/remove_in_pieces.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>

namespace etcdpp::base {

Result<> remove_in_pieces(Env& env, const std::string& path) {
  constexpr std::uint64_t kPiece = 4u << 20;
  const auto file = env.open(path, OpenMode::kReadWrite);
  ETCDPP_TRY(env.remove(path));
  ETCDPP_TRY(env.sync_directory(std::filesystem::path(path).parent_path()));
  // If somebody still needs the file, the system frees its blocks later, when the last user has closed or removed it.
  if (!file || (*file)->needed_by_others()) return {};
  // If truncate() fails, the system frees the remaining blocks when the file is closed.
  std::uint64_t left = (*file)->size().value_or(0);
  while (left > 0) {
    left -= std::min(left, kPiece);
    if (!(*file)->truncate(left)) break;
  }
  return {};
}

}  // namespace etcdpp::base
