#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/base/env.h>
#include <support/fault_env.h>

#include "trace.h"

namespace etcdpp::sim {

/// The disk of a simulated machine. It is a test::FaultEnv, which also contains the file of LMDB.
///
/// Everything that the server does through base::Env happens only in the FaultEnv. But LMDB opens
/// member/etcdpp/data.lmdb by its path and maps it into memory, so this file also exists on the real disk.
/// system_calls.cc passes LMDB's writes and syncs to this class first, which repeats them on the file of the same name
/// in the FaultEnv. The same model of data loss therefore covers the log, snapshots, names and the database. After a
/// crash, the real file is written again from the contents of the FaultEnv.
///
/// Threads: one for all disks of the process.
class Disk final : public base::Env {
 public:
  /// `directory` is the place for the real file. It is created here, and removed by the destructor.
  Disk(std::uint64_t seed, std::string directory, Trace& trace);
  ~Disk() override;

  base::Result<std::unique_ptr<base::File>> open(const std::string& path, base::OpenMode mode, unsigned permissions) override;
  bool exists(const std::string& path) override;
  base::Result<std::vector<std::string>> list(const std::string& directory) override;
  base::Result<> make_directories(const std::string& path, unsigned permissions) override;
  base::Result<> remove(const std::string& path) override;
  base::Result<> remove_tree(const std::string& path) override;
  base::Result<> rename(const std::string& from, const std::string& to) override;
  base::Result<> sync_directory(const std::string& path) override;
  base::Result<std::uint64_t> free_space(const std::string&) override { return full_ ? 0 : UINT64_MAX; }

  // --- faults; a call is one that changes, syncs, opens or locks something ------------------------------------------

  /// The power fails at the n-th call from now on. That call and all later ones fail, and nothing more reaches the
  /// disk.
  void lose_power_at_call(std::uint64_t n) { power_off_at_ = calls_ + n; }
  /// The same at the n-th sync of a segment from now on, when its records are written but not durable.
  void lose_power_at_log_sync(std::uint64_t n) { log_syncs_left_ = n; }
  /// Only the n-th call from now on fails, with EIO.
  void fail_call(std::uint64_t n) { fail_at_ = calls_ + n; }
  /// Reads fail with EIO, also after a restart. LMDB's map is not affected.
  void fail_reads(bool fail) { fails_reads_ = fail; }
  bool fails_reads() const { return fails_reads_; }
  /// There is no space for allocations, directories and new files, also after a restart.
  void set_full(bool full) { full_ = full; }
  /// Runs before each sync.
  std::function<void()> before_sync = [] {};
  /// Nothing more will fail, unless it has already.
  void cancel_faults() { power_off_at_ = fail_at_ = log_syncs_left_ = UINT64_MAX; }
  void lose_power_now() { off_ = true; }
  /// The process has ended, so what its objects do while they are destroyed does not reach the disk.
  void end_process() { ended_ = true; }
  bool is_off() const { return off_; }
  /// Whether a call has failed since the last restart.
  bool has_failed() const { return failed_ || off_; }
  std::uint64_t calls() const { return calls_; }
  /// Reports success for LMDB's syncs without doing them. The simulator must find this fault.
  void ignore_database_syncs() { ignore_database_syncs_ = true; }
  /// The same for the names of files.
  void ignore_name_syncs() { ignore_name_syncs_ = true; }

  enum class Restart { kPowerLost, kProcessKilled };
  /// Restarts the machine with a part of the unsynced data, or only the process. No file may be in use.
  void restart(Restart how, test::FaultEnv::Loss loss);

  /// Changes the files of a member that is not running, and shows LMDB the result.
  template <typename Change>
  void change_files(Change&& change) {
    changed_ = true;
    observe(std::forward<Change>(change));
    restore_real_files();
  }
  /// The bytes of a sector that cannot be read. Each read that meets them fails with EIO, until they are overwritten.
  /// LMDB sees them in its map, where a real process would get SIGBUS.
  static std::string unreadable(std::size_t size);

  /// Gives access to the files without faults, and without a trace.
  template <typename Look>
  void observe(Look&& look) {
    const auto on_call = std::exchange(image_.on_call, nullptr);
    look(static_cast<base::Env&>(image_));
    image_.on_call = on_call;
  }

  // --- for system_calls.cc ------------------------------------------------------------------------------------------

  /// The file in a FaultEnv for a descriptor of LMDB. Both are null if the descriptor does not belong to a database.
  struct Database {
    Disk* disk = nullptr;
    base::File* file = nullptr;
  };
  static Database database(int descriptor);
  static bool any();
  /// The random numbers of the kernel. The seed of the first disk of a run decides them.
  static base::Random& kernel_random();
  /// Returns 0 or errno.
  int write(base::File& file, int descriptor, const void* data, std::size_t size, std::uint64_t offset);
  int sync(base::File& file);
  int resize(base::File& file, std::uint64_t size);

 private:
  std::optional<std::errc> on_call(test::FaultEnv::Call call, const std::string& path);
  friend class DiskFile;
  bool is_database(const std::string& path) const;
  void restore_real_files();
  void restore_real_file(const std::string& path);

  test::FaultEnv image_;
  const std::string directory_;
  Trace& trace_;
  std::uint64_t calls_ = 0;
  std::uint64_t power_off_at_ = UINT64_MAX;
  std::uint64_t fail_at_ = UINT64_MAX;
  std::uint64_t log_syncs_left_ = UINT64_MAX;
  bool fails_reads_ = false;
  bool full_ = false;
  bool off_ = false;
  bool failed_ = false;
  bool ended_ = false;
  bool changed_ = false;  // by change_files()
  bool ignore_database_syncs_ = false;
  bool ignore_name_syncs_ = false;
};

}  // namespace etcdpp::sim
