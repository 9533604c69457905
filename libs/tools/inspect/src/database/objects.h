#pragma once

#include <etcdpp/inspect/database/command.h>

#include "key_rows.h"

namespace etcdpp::inspect::database {

/// The value that a key had in the given state. Errors: overtaken(), if a running member has removed it meanwhile.
base::Result<base::Bytes> value_in_state(Source& source, const KeyState& state);

enum class ObjectOrder {
  kByKey,
  kByCreation,  ///< an object may need another one, such as its namespace, which was created before it
};
/// Prints the values of all keys that `options` select, as Kubernetes' objects in YAML.
base::Result<Exit> print_objects(Context& context, Source& source, ObjectOrder order, KeysThat which = KeysThat::kExist);

/// Opens the database for a command that reads one key. With --salvage, the source also has the rows of that key that
/// the trees have lost, but no other rows except the newest one and bucket `meta`.
base::Result<std::unique_ptr<Source>> open_for_key(Context& context);

}  // namespace etcdpp::inspect::database
