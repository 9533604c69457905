#include <etcdpp/archive/life.h>

#include <etcdpp/archive/names.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/wal/layout.h>

namespace etcdpp::archive {
namespace {

std::string life_path(const std::string& data_dir) {
  return wal::member_directory(data_dir) + "/LIFE";
}

}  // namespace

std::optional<Life> read_life(base::Env& env, const std::string& data_dir) {
  const auto file = env.open(life_path(data_dir), base::OpenMode::kReadOnly);
  std::string text(folder_of({}).size(), '\0');
  if (!file || !(*file)->read_at(0, text.data(), text.size())) return std::nullopt;
  return parse_life(text);
}

base::Result<> write_life(base::Env& env, const std::string& data_dir, const Life& life) {
  ETCDPP_ASSIGN(base::TemporaryFile file, base::TemporaryFile::create(env, life_path(data_dir), ".tmp"));
  ETCDPP_TRY(file.file().write_at(0, folder_of(life) + "\n"));
  return file.publish_over(life_path(data_dir));
}

}  // namespace etcdpp::archive
