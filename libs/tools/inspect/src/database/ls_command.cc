#include "objects.h"

namespace etcdpp::inspect::database {

base::Result<Exit> ls_command(Context& context) {
  const Options& options = context.options;
  const KeysThat which = options.deleted ? KeysThat::kAreDeleted : KeysThat::kExist;
  ETCDPP_ASSIGN(const auto source, context.open_only(options.path));
  if (context.printer.format() == Format::kYaml) return print_objects(context, *source, ObjectOrder::kByKey, which);
  source->show(context.progress, "reading keys");
  ETCDPP_ASSIGN(const KeySpace space, key_space_at(context, *source, options.revision, options.prefix, which));
  for (const auto& [key, state] : space.keys) {
    const bool known = state.has_value();
    Record record{{"key", Data{base::Bytes(key)}},
                  field_if(known, "create_revision", state.create_revision),
                  field_if(known, "mod_revision", state.modified.main),
                  field_if(known, "version", state.version),
                  field_if(known, "lease", Id{static_cast<std::uint64_t>(state.lease)}),
                  field_if(known, "value_bytes", state.value_size)};
    if (options.deleted) record.push_back({"delete_revision", state.deleted});
    context.printer.print(record);
    if (context.printer.out().closed()) break;
  }
  return Exit::kFine;
}

}  // namespace etcdpp::inspect::database
