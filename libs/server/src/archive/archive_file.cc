#include "archive_file.h"

#include <utility>

namespace etcdpp::server {

namespace {

constexpr std::size_t kArchivePiece = 1u << 20;

}  // namespace

base::Result<std::unique_ptr<ArchiveFile>> ArchiveFile::create(Chapter& chapter, const std::string& name, ArchivePace pace) {
  ETCDPP_ASSIGN(base::TemporaryFile file, chapter.begin_file(name));
  return std::unique_ptr<ArchiveFile>(new ArchiveFile(chapter.path(name), std::move(file), std::move(pace)));
}

base::Result<> ArchiveFile::add(base::BytesView bytes) {
  gathered_ += bytes;
  return gathered_.size() >= kArchivePiece ? flush() : base::Result<>{};
}

base::Result<> ArchiveFile::add_file(base::Env& env, const std::string& path) {
  ETCDPP_ASSIGN(const auto source, env.open(path, base::OpenMode::kReadOnly));
  base::Bytes piece(kArchivePiece, '\0');
  for (std::uint64_t at = 0;;) {
    ETCDPP_ASSIGN(const std::size_t got, source->read_at(at, piece.data(), piece.size()));
    if (got == 0) return {};
    ETCDPP_TRY(add(base::BytesView(piece).substr(0, got)));
    at += got;
  }
}

base::Result<> ArchiveFile::flush() {
  if (gathered_.empty()) return {};
  ETCDPP_TRY(pace_());
  ETCDPP_TRY(file_.file().write_at(written_, gathered_));
  ETCDPP_TRY(file_.file().sync_data());
  written_ += gathered_.size();
  gathered_.clear();
  return {};
}

base::Result<> ArchiveFile::finish() {
  ETCDPP_TRY(flush());
  return file_.file().sync_all();
}

base::Result<> ArchiveFile::publish() { return file_.publish(path_); }

}  // namespace etcdpp::server
