#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/bolt/writer.h>

namespace etcdpp::bolt {

/// Writes a bbolt database into a new file, in one pass.
///
/// The file is named `<path>.part`, or `<path>.1.part` and so on if that name is taken, until finish() returns; then it
/// is complete, durable, and has its final name. If the writer is destroyed earlier, it removes the file. What a killed
/// process has left stays as it is. Errors: kExists, and those of the Writer and of the system.
class FileWriter {
 public:
  static base::Result<std::unique_ptr<FileWriter>> create(base::Env& env, const std::string& path,
                                                          std::uint64_t page_size = 4096);
  ~FileWriter();

  Writer& rows() { return writer_; }
  /// With `trailer`, the SHA-256 of all bytes is appended. `etcdctl snapshot save` does so, and `etcdutl snapshot
  /// restore` expects it.
  base::Result<Plan> finish(bool trailer = false);

 private:
  FileWriter(std::string path, base::TemporaryFile file, std::uint64_t page_size);
  base::Result<> write(base::BytesView bytes);
  base::Result<> flush();

  const std::string path_;
  base::TemporaryFile file_;
  base::Bytes gathered_;
  std::uint64_t written_ = 0;
  Writer writer_;
};

}  // namespace etcdpp::bolt
