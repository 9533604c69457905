#include <etcdpp/archive/timeline.h>

#include <etcdpp/archive/names.h>
#include <etcdpp/base/data_paths.h>
#include <etcdpp/base/temporary.h>

namespace etcdpp::archive {
namespace {

std::string timeline_path(const std::string& data_dir) {
  return base::DataPaths(data_dir).timeline();
}

}  // namespace

std::optional<Timeline> read_timeline(base::Env& env, const std::string& data_dir) {
  const auto file = env.open(timeline_path(data_dir), base::OpenMode::kReadOnly);
  std::string text(folder_of({}).size(), '\0');
  if (!file || !(*file)->read_at(0, text.data(), text.size())) return std::nullopt;
  return parse_timeline(text);
}

base::Result<> write_timeline(base::Env& env, const std::string& data_dir, const Timeline& timeline) {
  ETCDPP_ASSIGN(base::TemporaryFile file, base::TemporaryFile::create(env, timeline_path(data_dir), ".tmp"));
  ETCDPP_TRY(file.file().write_at(0, folder_of(timeline) + "\n"));
  return file.publish_over(timeline_path(data_dir));
}

}  // namespace etcdpp::archive
