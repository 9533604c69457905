#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/packing/sink.h>

namespace etcdpp::objects {

/// An entry of a listing.
struct Object {
  std::string name;
  std::uint64_t size = 0;
  /// When it was written, by the clock of the store, since 1970. Some servers round it to seconds, and AWS reports the
  /// start of a multipart upload. It is empty if the store does not report it.
  std::optional<std::int64_t> modified_milliseconds{};

  /// Compares name and size.
  friend bool operator==(const Object& a, const Object& b) { return a.name == b.name && a.size == b.size; }
};

/// An object store for backups: a local directory, or a prefix in an S3 bucket. Objects are written atomically.
///
/// An object name is a relative path. No component may be empty, "." or "..", so a name cannot escape from the store.
/// A name should not be the parent directory of another name, and should not end with ".part".
///
/// Threads: one at a time; see clone(). Every call blocks. S3 requests are retried with exponential backoff.
/// Memory: 8 MiB for each upload, and up to 8 MiB for a response. Errors: see errc.h.
class Store {
 public:
  /// Receives the number of bytes downloaded so far, and the object size, which is 0 if it is unknown.
  using Progress = std::function<void(std::uint64_t done, std::uint64_t size)>;
  using Visit = std::function<base::Result<>(const Object&)>;

  virtual ~Store() = default;

  /// The location of an object, for messages: its path, or "s3://BUCKET/PREFIX/NAME".
  virtual std::string address(const std::string& name) const = 0;

  /// Starts an upload. The object becomes visible and durable when the sink's finish() succeeds, and replaces any of
  /// the same name. Destroying the sink earlier leaves the store unchanged. The store must outlive the sink.
  virtual base::Result<std::unique_ptr<packing::Sink>> put(const std::string& name) = 0;
  /// Downloads the object into the sink, and calls finish(). All bytes come from one version of the object.
  virtual base::Result<> get(const std::string& name, packing::Sink& into, const Progress& progress) = 0;
  /// Visits the objects whose names begin with `prefix`, in the order of their names. `visit` may use the store.
  virtual base::Result<> list(const std::string& prefix, const Visit& visit) = 0;
  /// Deletes an object. A missing object is not an error.
  virtual base::Result<> remove(const std::string& name) = 0;

  /// Returns a handle to the same store for another thread, with its own connection and StoreOptions::cancelled. It
  /// starts with the credentials, region and route that this handle has found.
  virtual std::unique_ptr<Store> clone(std::function<bool()> cancelled) const = 0;
};

/// The value of an environment variable, or "".
std::string environment_variable(const std::string& name);
/// Writes a line to standard error.
void print_warning(const std::string& text);

struct StoreOptions {
  /// The file system of a directory store.
  base::Env* env = &base::posix_env();
  /// Looks up the environment variables that configure S3 (docs/reference/s3.md).
  std::function<std::string(const std::string& name)> variable = environment_variable;
  /// Aborts the running call if it returns true. It is polled for every MiB, and at least every 100 ms during a wait.
  std::function<bool()> cancelled = [] { return false; };
  /// Receives warnings, for example about an ignored setting. They contain no secrets.
  std::function<void(const std::string& text)> warn = print_warning;

  // The remaining options are for restores, and matter only to get() and list() of a bucket.

  /// How long to wait, after the usual retries, while the whole store is unavailable. The wait is reported through
  /// `warn`. If other objects can be read, get() fails without this wait, so that the caller can try another copy.
  base::Duration outage_timeout{};
  /// Also waits for a server that has never responded. Otherwise its address is assumed to be wrong.
  bool wait_for_first_response = false;
  /// In a bucket with versioning, also lists the objects that delete markers hide. get() then reads the oldest version
  /// of each object, so it also undoes an overwrite. This needs s3:ListBucketVersions and s3:GetObjectVersion.
  bool include_deleted = false;
};

/// Opens "s3://BUCKET", "s3://BUCKET/PREFIX" or a directory, which need not exist yet. It sends no request.
/// Anything else that looks like a URL fails with kBadName, unless a directory of that name exists.
base::Result<std::unique_ptr<Store>> open_store(const std::string& place, const StoreOptions& options = {});

inline constexpr std::string_view kBucketScheme = "s3://";
inline bool is_in_bucket(std::string_view place) {
  return place.starts_with(kBucketScheme);
}
/// Whether only open_store() can deal with the place: it is in a bucket, or it has "://" and is no existing path.
bool is_url(const std::string& place);

/// Fails with kBadName unless an object can have this name.
base::Result<> check_name(std::string_view name);

}  // namespace etcdpp::objects
