#pragma once

#include <chrono>
#include <cstddef>

#include <etcdpp/base/random.h>
#include <etcdpp/base/result.h>
#include <etcdpp/client/options.h>

namespace etcdpp::client {

/// What to do with a call that failed after it was sent.
enum class RetryRule {
  kReadOnly,  ///< changes nothing: may be sent again
  kOnce,      ///< may have been done: the caller must know
};

/// True if the call may be sent again, to the next endpoint.
bool may_retry(RetryRule rule, const base::Error& error);

/// True if a member has refused the call because its disk is full or its database corrupt. Nothing was done, so another
/// endpoint may get the call.
bool is_sent_elsewhere(const base::Error& error);

/// True if the server no longer accepts our token, or demands one because authentication has been enabled. The request
/// has not been executed. The text may also be the reason with which the creation of a watcher was refused.
bool wants_new_token(const base::Error& error);

/// True if a client with these options can do better at once: it logs in again, or it is known by its certificate, and
/// its request has only crossed a change of users or roles.
bool may_renew(const Options& options, const base::Error& error);
/// How often one call or stream does so in a row. Each change of users or roles outdates all JWTs.
inline constexpr unsigned kMostRenewals = 8;

/// True if a stream that ended this way comes back on another connection.
bool stream_may_resume(const base::Error& error);

/// Wait before attempt number `attempt` (1 = the first repetition): none, but after each majority of endpoints `wait`,
/// give or take a tenth.
std::chrono::milliseconds wait_before_attempt(unsigned attempt, std::size_t endpoints, std::chrono::milliseconds wait,
                                              base::Random& random);

}  // namespace etcdpp::client
