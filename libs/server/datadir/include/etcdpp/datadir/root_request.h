#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <etcdpp/base/result.h>

/// How `etcdppctl auth reset-root` asks a running member for a new password of root: through the file
/// `member/reset-root`. Unlike a socket, a file works across containers and with any length of the path, and exists
/// only during a request.
///
/// The sender creates the file, locks it for writing, and writes the hash of the password. The member unlinks the file,
/// and appends its answer to the open file. Two rules decide whether it obeys:
///
/// - The file belongs to root, to the member's user or to the owner of `member`, and nobody else may write it. So write
///   access to the directory is not enough to reset the password.
/// - The sender still holds its lock. So a request that was killed, copied or restored from a backup does nothing.
namespace etcdpp::server {

struct RootAnswer {
  enum class Kind : char {
    kDone = 'D',       ///< `text` is the user that has the password now
    kOtherCost = 'C',  ///< `text` is the --bcrypt-cost with which the request must be repeated
    kNotNow = 'N',     ///< the cluster has not answered, for the reason in `text`; the request may be repeated
    kRefused = 'R',    ///< `text` says why
  };
  Kind kind = Kind::kRefused;
  std::string text;
};

/// The path of the file.
std::string root_request_path(std::string_view data_dir);

/// Sends a request, and calls `wait` until the answer is there. `wait` pauses for a moment, and returns false to give
/// up. No file is left in any case.
///
/// Errors: system errors; device_or_resource_busy if another sender is waiting; connection_refused if the member
/// does not trust the file; timed_out if no member has taken it; operation_in_progress if one has, but did not answer.
base::Result<RootAnswer> send_root_request(const std::string& data_dir, std::string_view hash,
                                           const std::function<bool()>& wait);

/// An open file or directory, which the destructor closes.
class Descriptor {
 public:
  explicit Descriptor(int number) : number_(number) {}
  Descriptor(Descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  Descriptor& operator=(Descriptor&&) = delete;
  ~Descriptor();

  int number() const { return number_; }
  explicit operator bool() const { return number_ >= 0; }

 private:
  int number_;
};

/// The member's side. It keeps using the directory that it has opened, even after a rename. Threads: one.
class RootRequests {
 public:
  static base::Result<RootRequests> open(const std::string& data_dir);

  struct Request {
    std::string hash;
    Descriptor file;
    /// Appends the answer to the file. It is not an error if the sender has stopped waiting.
    void answer(const RootAnswer& with) const;
  };
  /// Whether the file exists. Any thread may call this.
  bool pending() const;
  /// Returns each request once. Without one, this costs one system call. A file that breaks the rules is removed, and
  /// the context of the error says what was wrong with it.
  base::Result<std::optional<Request>> take() const;

 private:
  explicit RootRequests(Descriptor directory) : directory_(std::move(directory)) {}

  Descriptor directory_;
};

}  // namespace etcdpp::server
