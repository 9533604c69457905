#include "disk.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <map>
#include <utility>

namespace etcdpp::sim {

namespace {

using Call = test::FaultEnv::Call;

/// An unreadable sector is filled with this word, so the fault stays with the file when it is renamed.
constexpr std::string_view kUnreadable = "\xBA\xD5\xEC\x70\x12\xFF\x0F\xE1";

/// All disks of the process.
std::vector<Disk*> all_disks;
/// The simulator itself writes to a real file.
bool writing_real_file = false;

/// The owner of a real file, by its device and inode. Null for files that are not LMDB databases.
struct Known {
  Disk* disk = nullptr;
  std::unique_ptr<base::File> file;
};
std::map<std::pair<dev_t, ino_t>, Known> known_files;

// The number of an inode that goes may come again, for something else.
void forget_file(const std::string& path) {
  struct stat st;
  if (::stat(path.c_str(), &st) == 0) known_files.erase({st.st_dev, st.st_ino});
}

std::string_view name_of(Call call) {
  switch (call) {
    case Call::kOpen: return "open";
    case Call::kRead: return "read";
    case Call::kWrite: return "write";
    case Call::kSyncData: return "fdatasync";
    case Call::kSyncAll: return "fsync";
    case Call::kTruncate: return "truncate";
    case Call::kAllocate: return "allocate";
    case Call::kLock: return "lock";
    case Call::kDropCache: return "drop-cache";
    case Call::kRename: return "rename";
    case Call::kRemove: return "remove";
    case Call::kMakeDirectory: return "mkdir";
    case Call::kSyncDirectory: return "fsync-directory";
  }
  return "?";
}

[[noreturn]] void give_up(const std::string& what) {
  std::fprintf(stderr, "the simulator's own files: %s\n", what.c_str());
  std::abort();
}

}  // namespace

/// A file as base::Env opens it. It may have unreadable sectors. Dropping the cache of a database shows LMDB too what the
/// device has.
class DiskFile final : public base::File {
 public:
  DiskFile(Disk& disk, std::unique_ptr<base::File> file) : disk_(disk), file_(std::move(file)) {}
  const std::string& path() const override { return file_->path(); }
  base::Result<std::uint64_t> size() const override { return file_->size(); }
  base::Result<std::size_t> read_at(std::uint64_t offset, char* out, std::size_t length) override {
    ETCDPP_ASSIGN(const std::size_t got, file_->read_at(offset, out, length));
    if (disk_.changed_ && ::memmem(out, got, kUnreadable.data(), kUnreadable.size()) != nullptr)
      return base::Error(std::make_error_code(std::errc::io_error), "read " + path());
    return got;
  }
  base::Result<std::uint64_t> next_data(std::uint64_t offset) override { return file_->next_data(offset); }
  bool needed_by_others() override { return file_->needed_by_others(); }
  base::Result<> write_at(std::uint64_t offset, std::string_view bytes) override { return file_->write_at(offset, bytes); }
  base::Result<> sync_data() override { return file_->sync_data(); }
  base::Result<> sync_all() override { return file_->sync_all(); }
  base::Result<> truncate(std::uint64_t size) override { return file_->truncate(size); }
  base::Result<> allocate(std::uint64_t size) override { return file_->allocate(size); }
  base::Result<> lock(bool wait) override { return file_->lock(wait); }
  base::Result<> drop_cache() override {
    ETCDPP_TRY(file_->drop_cache());
    if (disk_.is_database(path())) disk_.restore_real_file(path());
    return {};
  }

 private:
  Disk& disk_;
  std::unique_ptr<base::File> file_;
};

std::string Disk::unreadable(std::size_t size) {
  std::string bytes;
  while (bytes.size() < size) bytes += kUnreadable;
  return bytes;
}

bool Disk::any() { return !all_disks.empty(); }

Disk::Disk(std::uint64_t seed, std::string directory, Trace& trace) : image_(seed), directory_(std::move(directory)), trace_(trace) {
  std::filesystem::remove_all(directory_);
  std::filesystem::create_directories(directory_);
  // The directory itself is the machine's, long there.
  if (!image_.make_directories(directory_)) give_up(directory_);
  for (std::filesystem::path at = directory_; at != at.root_path(); at = at.parent_path())
    if (!image_.sync_directory(at.parent_path())) give_up(at);
  image_.on_call = [this](Call call, const std::string& path) { return on_call(call, path); };
  if (all_disks.empty()) kernel_random() = base::Random(~seed);
  all_disks.push_back(this);
}

base::Random& Disk::kernel_random() {
  static base::Random random(0);
  return random;
}

Disk::~Disk() {
  std::erase(all_disks, this);
  std::erase_if(known_files, [this](const auto& item) { return !item.second.disk || item.second.disk == this; });
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

std::optional<std::errc> Disk::on_call(Call call, const std::string& path) {
  if (call == Call::kSyncData || call == Call::kSyncAll || call == Call::kSyncDirectory) before_sync();
  if (ended_) return std::errc::io_error;
  if (fails_reads_ && call == Call::kRead) {
    failed_ = true;
    return std::errc::io_error;
  }
  if (call == Call::kRead || call == Call::kDropCache) return {};
  const std::uint64_t n = calls_++;
  std::string line(name_of(call));
  line += ' ';
  line += std::string_view(path).substr(std::min(path.size(), directory_.size()));
  if (n >= power_off_at_) off_ = true;
  if (call == Call::kSyncData && path.ends_with(".wal") && log_syncs_left_-- == 0) off_ = true;
  const bool fails = n == fail_at_;
  failed_ |= fails;
  if (off_) line += ": no power";
  else if (fails) line += ": EIO";
  trace_.line(line);
  if (off_ || fails) return std::errc::io_error;
  const bool preallocated = path.ends_with(".wal") || path.ends_with(".lmdb") || path.ends_with("/promises");
  if (full_ && (call == Call::kAllocate || (call == Call::kMakeDirectory && !image_.exists(path)) || (call == Call::kWrite && !preallocated))) {
    failed_ = true;
    return std::errc::no_space_on_device;
  }
  return {};
}

bool Disk::is_database(const std::string& path) const {
  return path.ends_with(".lmdb") || path.ends_with(".lmdb.new");
}

base::Result<std::unique_ptr<base::File>> Disk::open(const std::string& path, base::OpenMode mode, unsigned permissions) {
  auto file = image_.open(path, mode, permissions);
  if (!file) return file;
  return std::unique_ptr<base::File>(std::make_unique<DiskFile>(*this, std::move(*file)));
}

// LMDB's lock file is its own affair: it is shared memory and says nothing after a restart.
bool Disk::exists(const std::string& path) {
  if (path.ends_with("-lock")) return std::filesystem::exists(path);
  return image_.exists(path);
}

base::Result<std::vector<std::string>> Disk::list(const std::string& directory) { return image_.list(directory); }

base::Result<> Disk::make_directories(const std::string& path, unsigned permissions) {
  ETCDPP_TRY(image_.make_directories(path, permissions));
  std::filesystem::create_directories(path);
  return {};
}

base::Result<> Disk::remove(const std::string& path) {
  if (!path.ends_with("-lock")) ETCDPP_TRY(image_.remove(path));
  if (is_database(path) || path.ends_with("-lock")) {
    forget_file(path);
    std::filesystem::remove(path);
  }
  return {};
}

base::Result<> Disk::remove_tree(const std::string& path) { return image_.remove_tree(path); }

base::Result<> Disk::rename(const std::string& from, const std::string& to) {
  const bool lock = from.ends_with("-lock");
  if (!lock) ETCDPP_TRY(image_.rename(from, to));
  if (is_database(from) || lock) std::filesystem::rename(from, to);
  return {};
}

base::Result<> Disk::sync_directory(const std::string& path) { return ignore_name_syncs_ ? base::Result<>() : image_.sync_directory(path); }

Disk::Database Disk::database(int descriptor) {
  struct stat st;
  if (all_disks.empty() || writing_real_file || ::fstat(descriptor, &st) != 0 || !S_ISREG(st.st_mode)) return {};
  const std::pair<dev_t, ino_t> id(st.st_dev, st.st_ino);
  const auto found = known_files.find(id);
  if (found != known_files.end()) return {found->second.disk, found->second.file.get()};
  char path[4096];
  const std::string link = "/proc/self/fd/" + std::to_string(descriptor);
  const ssize_t length = ::readlink(link.c_str(), path, sizeof path);
  if (length <= 0) return {};
  const std::string name(path, static_cast<std::size_t>(length));
  Known& file = known_files[id];
  const auto owner = std::ranges::find_if(all_disks, [&name](const Disk* disk) { return name.starts_with(disk->directory_ + '/'); });
  if (owner == all_disks.end() || !(*owner)->is_database(name)) return {};
  file.disk = *owner;
  // LMDB has opened it already.
  file.disk->observe([&](base::Env& env) {
    auto opened = env.open(name, base::OpenMode::kCreate, 0600);
    if (!opened) give_up(opened.error().message());
    file.file = std::move(*opened);
  });
  return {file.disk, file.file.get()};
}

int Disk::write(base::File& file, int descriptor, const void* data, std::size_t size, std::uint64_t offset) {
  const std::string_view bytes(static_cast<const char*>(data), size);
  // Not the bytes: LMDB leaves two of each page's head as malloc gave them.
  trace_.bytes(std::to_string(offset) + ' ' + std::to_string(size));
  if (!file.write_at(offset, bytes)) return EIO;
  if (ignore_database_syncs_ || (::fcntl(descriptor, F_GETFL) & O_DSYNC) == 0) return 0;
  return file.sync_data() ? 0 : EIO;
}

int Disk::sync(base::File& file) {
  if (ignore_database_syncs_) return 0;
  return file.sync_data() ? 0 : EIO;
}

int Disk::resize(base::File& file, std::uint64_t size) { return file.truncate(size) ? 0 : EIO; }

void Disk::restart(Restart how, test::FaultEnv::Loss loss) {
  cancel_faults();
  off_ = failed_ = ended_ = false;
  if (how == Restart::kPowerLost) image_.crash(loss);
  else image_.kill();
  restore_real_files();
}

void Disk::restore_real_files() {
  std::erase_if(known_files, [this](const auto& item) { return !item.second.disk || item.second.disk == this; });
  const std::string home = directory_ + "/data/member/etcdpp/";
  std::filesystem::remove_all(home);
  observe([&](base::Env& env) {
    for (const std::string& name : env.list(home).value_or(std::vector<std::string>{}))
      if (is_database(name)) restore_real_file(home + name);
  });
}

void Disk::restore_real_file(const std::string& path) {
  if (!image_.exists(path)) return;
  // The following calls do not come from the server.
  writing_real_file = true;
  const auto on_call = std::exchange(image_.on_call, nullptr);
  auto file = image_.open(path, base::OpenMode::kReadOnly, 0600);
  if (!file) give_up(path);
  std::filesystem::create_directories(std::filesystem::path(path).parent_path());
  const int real = ::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  const std::uint64_t size = *(*file)->size();
  if (real < 0 || ::ftruncate(real, static_cast<off_t>(size)) != 0) give_up(path);
  static constexpr char kZeros[4096] = {};
  char page[4096];
  for (std::uint64_t at = 0; at < size; at += sizeof page) {
    const std::size_t got = *(*file)->read_at(at, page, sizeof page);
    if (std::equal(page, page + got, kZeros)) continue;
    if (::pwrite(real, page, got, static_cast<off_t>(at)) != static_cast<ssize_t>(got)) give_up(path);
  }
  ::close(real);
  image_.on_call = on_call;
  writing_real_file = false;
}

}  // namespace etcdpp::sim
