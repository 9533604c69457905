#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::base {

/// The directory that contains `path`: "." for a bare name. Slashes at the end of `path` are ignored.
std::string parent_directory(std::string_view path);

/// A file for unfinished work, under a name that nothing had before. The destructor removes it, unless it was
/// published.
///
/// A program removes or overwrites only what it has made itself. So what a killed process has left stays as it is: it
/// may be the very file that the operator is rescuing.
///
/// Threads: one at a time.
class TemporaryFile {
 public:
  /// Creates `<stem><suffix>`. If that name is taken, it tries `<stem>.1<suffix>`, `<stem>.2<suffix>`, and so on.
  static Result<TemporaryFile> create(Env& env, const std::string& stem, std::string_view suffix,
                                      unsigned permissions = 0600);

  TemporaryFile(TemporaryFile&& other) noexcept;
  TemporaryFile& operator=(TemporaryFile&&) = delete;
  ~TemporaryFile();

  const std::string& path() const { return path_; }
  /// The file, open for reading and writing.
  File& file() const { return *file_; }

  /// Syncs the file, and durably gives it the name `target`. It fails with EEXIST if that name is taken.
  Result<> publish(const std::string& target);
  /// The same, but a file named `target` is replaced. This is for commands whose purpose is to replace that file.
  Result<> publish_over(const std::string& target);

 private:
  TemporaryFile(Env& env, std::string path, std::unique_ptr<File> file);

  Env& env_;
  std::string path_;
  std::unique_ptr<File> file_;
  bool owned_ = true;
};

/// A directory for unfinished work, named like a TemporaryFile. Unless published, it is removed with its contents.
class TemporaryDirectory {
 public:
  static Result<TemporaryDirectory> create(Env& env, const std::string& stem, std::string_view suffix,
                                           unsigned permissions = 0700);

  TemporaryDirectory(TemporaryDirectory&& other) noexcept;
  TemporaryDirectory& operator=(TemporaryDirectory&&) = delete;
  ~TemporaryDirectory();

  const std::string& path() const { return path_; }

  /// Syncs the directory, and durably gives it the name `target`, which must be free or an empty directory. The caller
  /// has synced the files in it.
  Result<> publish(const std::string& target);

 private:
  TemporaryDirectory(Env& env, std::string path);

  Env& env_;
  std::string path_;
  bool owned_ = true;
};

}  // namespace etcdpp::base
