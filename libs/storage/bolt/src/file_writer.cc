#include <etcdpp/bolt/file_writer.h>

#include <utility>

#include <etcdpp/bolt/errc.h>
#include <etcdpp/bolt/sha256.h>

namespace etcdpp::bolt {

namespace {

constexpr std::size_t kGathered = 1u << 20;

}  // namespace

FileWriter::FileWriter(std::string path, base::TemporaryFile file, std::uint64_t page_size)
    : path_(std::move(path)), file_(std::move(file)),
      writer_(Writer::without_metas(page_size, [this](base::BytesView bytes) { return write(bytes); })) {}

FileWriter::~FileWriter() = default;

base::Result<std::unique_ptr<FileWriter>> FileWriter::create(base::Env& env, const std::string& path, std::uint64_t page_size) {
  if (env.exists(path)) return base::Error(Errc::kExists, path);
  ETCDPP_ASSIGN(auto file, base::TemporaryFile::create(env, path, ".part"));
  return std::unique_ptr<FileWriter>(new FileWriter(path, std::move(file), page_size));
}

base::Result<> FileWriter::write(base::BytesView bytes) {
  gathered_.append(bytes);
  return gathered_.size() >= kGathered ? flush() : base::Result<>();
}

base::Result<> FileWriter::flush() {
  ETCDPP_TRY(file_.file().write_at(written_, gathered_));
  written_ += gathered_.size();
  gathered_.clear();
  return {};
}

base::Result<Plan> FileWriter::finish(bool trailer) {
  ETCDPP_ASSIGN(const Plan plan, writer_.finish());
  ETCDPP_TRY(flush());
  ETCDPP_TRY(file_.file().write_at(0, meta_pages(plan)));
  if (trailer) {
    ETCDPP_ASSIGN(const Sha256::Digest digest, sha256_of(file_.file(), plan.bytes(), {}));
    ETCDPP_TRY(file_.file().write_at(plan.bytes(), {digest.data(), digest.size()}));
  }
  const base::Result<> published = file_.publish(path_);
  if (!published && published.error().code == std::errc::file_exists) return base::Error(Errc::kExists, path_);
  ETCDPP_TRY(published);
  return plan;
}

}  // namespace etcdpp::bolt
