#pragma once

#include <cerrno>
#include <string>
#include <system_error>

#include <etcdpp/base/no_space.h>
#include <etcdpp/base/result.h>

namespace etcdpp::base {

/// What an error says about stored data. The start, the scrub, the repairs and the tools all decide by this.
enum class StorageFault {
  kNone,          ///< It says nothing about the data, like a lack of memory, a lock or a bad request.
  kCorrupt,       ///< The data were read, and are wrong.
  kUnreadable,    ///< The device fails for now. Only a later read tells a bad sector from an outage.
  kOutOfSpace,    ///< A file cannot grow.
  kNotPermitted,  ///< The process may not read or write a file.
  kMissing,       ///< A file does not exist.
};

/// The category of a library whose errors include storage faults.
class StorageCategory : public std::error_category {
 public:
  virtual StorageFault fault(int code) const = 0;
};

/// Like ErrorCategory, with a second function that classifies the codes.
template <typename Code>
class StorageErrorCategory final : public StorageCategory {
 public:
  constexpr StorageErrorCategory(const char* library, std::string (*message_of)(Code), StorageFault (*fault_of)(Code))
      : name_(library), message_of_(message_of), fault_of_(fault_of) {}

  const char* name() const noexcept override { return name_; }
  std::string message(int code) const override { return message_of_(static_cast<Code>(code)); }
  StorageFault fault(int code) const override { return fault_of_(static_cast<Code>(code)); }

 private:
  const char* name_;
  std::string (*message_of_)(Code);
  StorageFault (*fault_of_)(Code);
};

/// Whether the code is an errno.
inline bool is_system_error(const Error& error) {
  return error.code.category() == std::generic_category() || error.code.category() == std::system_category();
}

/// Classifies an error of the system or of any library.
inline StorageFault storage_fault(const Error& error) {
  const int code = error.code.value();
  if (const auto* library = dynamic_cast<const StorageCategory*>(&error.code.category())) return library->fault(code);
  if (!is_system_error(error)) return StorageFault::kNone;
  if (is_no_space(std::error_code(code, std::generic_category()))) return StorageFault::kOutOfSpace;
  switch (code) {
    case EBADMSG:  // ext4 and XFS report a wrong checksum with this code, and a broken structure with the next.
    case EUCLEAN:
      return StorageFault::kCorrupt;
    case EIO:
    case ENODATA:  // A direct read reports a medium error with this code.
      return StorageFault::kUnreadable;
    case EACCES:
    case EPERM:
    case EROFS:
      return StorageFault::kNotPermitted;
    case ENOENT:
      return StorageFault::kMissing;
    default:
      return StorageFault::kNone;
  }
}

/// Whether a read has failed because of the data or their device. Another copy or another sector may still be good.
inline bool is_corrupt_or_unreadable(const Error& error) {
  const StorageFault fault = storage_fault(error);
  return fault == StorageFault::kCorrupt || fault == StorageFault::kUnreadable;
}

}  // namespace etcdpp::base
