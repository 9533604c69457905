#pragma once

#include "answer.h"
#include "key_store.h"

namespace etcdpp::console {

/// One page of the tree of keys at a revision, of the keys that contain a text, of the deleted keys, or of the changes.
Answer list_keys(const KeyStore& store, const Question& question);

}  // namespace etcdpp::console
