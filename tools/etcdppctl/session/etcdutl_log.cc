#include "etcdutl_log.h"

#include <cstdint>
#include <ostream>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/data_paths.h>
#include <etcdpp/base/human_bytes.h>
#include <etcdpp/base/rfc3339.h>
#include <etcdpp/bolt/sha256.h>
#include <etcdpp/recovery/errc.h>
#include <etcdpp/wal/layout.h>

#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

/// The fields of a line, with the spaces of zap's console format.
class ConsoleFields {
 public:
  ConsoleFields& raw(std::string_view name, std::string_view json) {
    text_.append(text_.empty() ? "\"" : ", \"").append(name).append("\": ").append(json);
    return *this;
  }
  ConsoleFields& text(std::string_view name, const std::string& value) { return raw(name, json_quote(value)); }
  ConsoleFields& number(std::string_view name, std::int64_t value) { return raw(name, std::to_string(value)); }
  std::string str() const { return "{" + text_ + "}"; }

 private:
  std::string text_;
};

std::string restore_fields(const recovery::RestoreOptions& options) {
  return ConsoleFields()
      .text("path", options.snapshot)
      .text("wal-dir", base::DataPaths(options.data_dir, options.wal_dir).wal_dir())
      .text("data-dir", options.data_dir)
      .text("snap-dir", wal::snap_directory(options.data_dir))
      .str();
}

/// A digest as Go prints a slice of bytes.
std::string go_byte_slice(const bolt::Sha256::Digest& digest) {
  std::string out;
  for (const char byte : digest) out += (out.empty() ? "[" : " ") + std::to_string(static_cast<unsigned char>(byte));
  return out + "]";
}

base::Result<std::string> both_digests(const std::string& snapshot) {
  ETCDPP_ASSIGN(const auto file, base::posix_env().open(snapshot, base::OpenMode::kReadOnly));
  ETCDPP_ASSIGN(const std::uint64_t size, file->size());
  bolt::Sha256::Digest expected{};
  if (size < expected.size()) return base::Error(recovery::Errc::kNoHash, snapshot);
  ETCDPP_TRY(file->read_at(size - expected.size(), expected.data(), expected.size()));
  ETCDPP_ASSIGN(const auto got, bolt::sha256_of(*file, size - expected.size(), {}));
  return "expected sha256 " + go_byte_slice(expected) + ", got " + go_byte_slice(got) + ": ";
}

}  // namespace

void etcdutl_line(std::ostream& err, std::string_view level, std::string_view message, std::string_view fields) {
  const std::string now = base::rfc3339(base::SystemClock().wall_milliseconds());
  err << now.substr(0, now.find('.')) << "Z\t" << level << '\t' << message << (fields.empty() ? "" : "\t") << fields
      << '\n';
}

void log_restoring(std::ostream& err, const recovery::RestoreOptions& options) {
  etcdutl_line(err, "info", "restoring snapshot", restore_fields(options));
}

void log_restored(std::ostream& err, const recovery::RestoreOptions& options, const recovery::Restored& restored) {
  etcdutl_line(err, "info", "Trimming membership information from the backend...");
  if (const auto bump = static_cast<std::int64_t>(options.bump_revision); bump != 0) {
    etcdutl_line(err, "info", "bumping latest revision",
                 ConsoleFields()
                     .number("latest-revision", restored.revision - bump)
                     .number("bump-amount", bump)
                     .number("new-latest-revision", restored.revision)
                     .str());
    etcdutl_line(err, "info", "marking revision compacted",
                 ConsoleFields().number("revision", restored.revision).str());
  }
  for (const wal::MemberRecord& member : restored.member.members) {
    std::string urls;
    for (const std::string& url : member.peer_urls) urls += (urls.empty() ? "" : ", ") + json_quote(url);
    etcdutl_line(err, "info", "added member",
                 ConsoleFields()
                     .text("cluster-id", base::hex(restored.member.cluster_id))
                     .text("local-member-id", "0")
                     .text("added-peer-id", base::hex(member.id))
                     .raw("added-peer-peer-urls", "[" + urls + "]")
                     .raw("added-peer-is-learner", "false")
                     .str());
  }
  etcdutl_line(err, "info", "restored snapshot", restore_fields(options));
}

void log_defragmenting(std::ostream& err, const std::string& path) {
  etcdutl_line(err, "info", "defragmenting", ConsoleFields().text("path", path).str());
}

void log_defragmented(std::ostream& err, const std::string& path, const backend::Defragmented& done) {
  const auto before = static_cast<std::int64_t>(done.allocated_before);
  const auto after = static_cast<std::int64_t>(done.allocated_after);
  etcdutl_line(err, "info", "finished defragmenting directory",
               ConsoleFields()
                   .text("path", path)
                   .number("current-db-size-bytes-diff", after - before)
                   .number("current-db-size-bytes", after)
                   .text("current-db-size", base::human_bytes(done.allocated_after))
                   .text("took", go_duration(done.duration))
                   .str());
}

std::string etcdutl_complaint(const base::Error& error, const std::string& snapshot, const std::string& data_dir) {
  using recovery::Errc;
  if (error.code == Errc::kWrongHash) return both_digests(snapshot).value_or("");
  if (error.code == Errc::kNoHash) return "snapshot missing hash but --skip-hash-check=false: ";
  if (error.code == Errc::kDamaged) return "snapshot file integrity check failed: ";
  if (error.code == Errc::kExists) return "data-dir " + go_quote(data_dir) + " not empty or could not be read: ";
  if (error.code == std::errc::no_such_file_or_directory && !base::posix_env().exists(snapshot))
    return (data_dir.empty() ? "stat " : "open ") + snapshot + ": no such file or directory: ";
  return "";
}

}  // namespace etcdpp::ctl
