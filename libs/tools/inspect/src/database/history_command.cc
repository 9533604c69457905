#include <etcdpp/inspect/database/key_change.h>

#include "objects.h"

namespace etcdpp::inspect::database {

base::Result<Exit> history_command(Context& context) {
  ETCDPP_ASSIGN(const auto source, open_for_key(context));
  source->show(context.progress, "looking for the key");
  bool lives = false, met = false;
  std::uint64_t generation = 0;
  kubernetes::ValueHistory values(context.options.key, context.options.secrets);
  ETCDPP_TRY(scan_key_rows(context, *source, [&](const KeyRow& row) -> base::Result<> {
    if (row.kv.key != context.options.key || row.row.value.empty()) return {};
    if (!lives) ++generation;
    lives = !row.at.tombstone;
    met = true;
    print_change(context.printer, {.at = row.at.revision, .deleted = row.at.tombstone, .kv = row.kv, .generation = generation}, values);
    return context.go_on();
  }));
  return met ? Exit::kFine : Exit::kNo;
}

}  // namespace etcdpp::inspect::database
