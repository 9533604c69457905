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

/// A place for backups: a directory, or a prefix in a bucket of S3. It has objects, which are written as a whole.
///
/// The name of an object consists of parts with "/" between them. No part is empty, "." or "..", so that no name leads
/// out of the store. A name should not be the folder of another one, nor end with ".part".
///
/// Threads: one at a time. Every call blocks; a bucket repeats what has failed, with growing pauses.
/// Memory: 8 MiB for each object that is being written, and as much for one answer. Errors: those of errc.h.
class Store {
 public:
  /// Gets the bytes that are done, and the size of the object, which is 0 if a server does not tell it.
  using Progress = std::function<void(std::uint64_t done, std::uint64_t size)>;
  using Visit = std::function<base::Result<>(const Object&)>;

  virtual ~Store() = default;

  /// What users call the object: its path, or "s3://BUCKET/PREFIX/NAME".
  virtual std::string address(const std::string& name) const = 0;

  /// Begins an object. It appears, whole and durable, in finish(), and replaces one of that name. If the sink is
  /// destroyed earlier, the store stays as it was. The store must outlive the sink.
  virtual base::Result<std::unique_ptr<packing::Sink>> put(const std::string& name) = 0;
  /// Writes the object into the sink, and finishes that. All bytes come from one version of the object.
  virtual base::Result<> get(const std::string& name, packing::Sink& into, const Progress& progress) = 0;
  /// Visits the objects whose names begin with `prefix`, in the order of their names. `visit` may use the store.
  virtual base::Result<> list(const std::string& prefix, const Visit& visit) = 0;
  /// It succeeds if there is no such object.
  virtual base::Result<> remove(const std::string& name) = 0;

  /// Returns a handle to the same store for another thread, with its own connection and StoreOptions::cancelled. It
  /// starts with the credentials, region and route that this handle has found.
  virtual std::unique_ptr<Store> clone(std::function<bool()> cancelled) const = 0;
};

/// The value of a variable of the environment, or "".
std::string environment_variable(const std::string& name);
/// Writes a line to standard error.
void print_warning(const std::string& text);

struct StoreOptions {
  /// The disk of a directory.
  base::Env* env = &base::posix_env();
  /// The settings of a bucket (docs/reference/s3.md).
  std::function<std::string(const std::string& name)> variable = environment_variable;
  /// Each call asks this for every MiB of a file, and at least ten times per second while it waits for a server.
  std::function<bool()> cancelled = [] { return false; };
  /// Is told when the store works, but not as a setting asks. The text has no secret.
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

/// Fails with kBadName unless an object can have this name.
base::Result<> check_name(std::string_view name);

}  // namespace etcdpp::objects
