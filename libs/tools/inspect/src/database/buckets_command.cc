#include <etcdpp/inspect/database/command.h>

#include "row_text.h"

namespace etcdpp::inspect::database {

base::Result<Exit> buckets_command(Context& context) {
  const Options& options = context.options;
  ETCDPP_ASSIGN(const auto source, options.bucket ? context.open_only(options.path, {*options.bucket}) : context.open(options.path));
  source->show(context.progress, "reading rows");
  const bool json = context.printer.format() == Format::kJson;
  for (const Bucket bucket : backend::kBuckets) {
    if (options.bucket && bucket != *options.bucket) continue;
    const std::string name(backend::bucket_name(bucket));
    ETCDPP_TRY(source->scan(bucket, [&](const Row& row) -> base::Result<> {
      if (!row.intact) ++context.bad_checksums;
      if (json) {
        // Programs get the rows without decoding.
        Record record{{"bucket", Text{name}}, {"key", Text{base::hex(row.key)}}, {"value", Text{base::hex(row.value)}}};
        if (!row.intact) record.push_back({"bad_checksum", true});
        context.printer.print(record);
        return context.go_on();
      }
      const RowText text = row_text(bucket, row.key, row.value, options);
      if (!text.decoded) ++context.undecodable;
      context.printer.print({{"bucket", Text{name}},
                             {"key", Text{text.key}},
                             {"value", Text{text.value + (text.decoded ? "" : "  UNDECODABLE") + (row.intact ? "" : "  BAD CHECKSUM")}}});
      return context.go_on();
    }));
  }
  return Exit::kFine;
}

}  // namespace etcdpp::inspect::database
