#pragma once

#include <memory>

#include <etcdpp/auth/state.h>
#include <etcdpp/mvcc/view.h>

namespace etcdpp::server {

/// The users and roles after the last entry of this View. The result lives as long as the View. This takes no lock, and
/// counts no reference. Threads: any.
///
/// The View must be one of an AppliedState, whose store always has them attached.
inline const auth::State& auth_of(const mvcc::View& view) {
  return *static_cast<const auth::State*>(view.attachment.get());
}

/// The same, for whoever needs them after the View is released.
inline std::shared_ptr<const auth::State> shared_auth_of(const mvcc::View& view) {
  return std::static_pointer_cast<const auth::State>(view.attachment);
}

}  // namespace etcdpp::server
