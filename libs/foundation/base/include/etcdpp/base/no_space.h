#pragma once

#include <cerrno>
#include <system_error>

#include <etcdpp/base/result.h>

namespace etcdpp::base {

/// Whether a call of an Env or a File has failed because the file cannot grow: the disk is full, the user's quota is
/// used up, or the size of files is limited. The same call may succeed later.
inline bool is_no_space(const Error& error) {
  const int code = error.code.value();
  return error.code.category() == std::generic_category() && (code == ENOSPC || code == EDQUOT || code == EFBIG);
}

}  // namespace etcdpp::base
