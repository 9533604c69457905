#pragma once

#include "answer.h"
#include "key_store.h"

namespace etcdpp::console {

/// One key: its changes, its value at a revision, and how that differs from its value at another one.
Answer tell_key(const KeyStore& store, const Question& question);

}  // namespace etcdpp::console
