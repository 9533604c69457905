#include <etcdpp/bolt/file_writer.h>
#include <etcdpp/exchange/export.h>

#include "excerpt.h"
#include "objects.h"

namespace etcdpp::inspect::database {

namespace {

// Writes one JSON object per line for each key at a revision, ordered by mod_revision. Values are read a second time
// when they are written, so only the states of the keys are in memory.
base::Result<Exit> export_lines(Context& context, Source& source) {
  const Options& options = context.options;
  source.show(context.progress, "reading keys");
  ETCDPP_ASSIGN(const KeySpace space, key_space_at(context, source, options.revision, options.prefix));
  Printer lines(context.printer.out(), Format::kJson);
  source.show(context.progress, "writing keys");
  ETCDPP_TRY(source.find_rows(rows_of_values(space), [&](const Row& row) -> base::Result<> {
    ETCDPP_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(row.value));
    lines.print({{"key", Data{base::Bytes(kv.key)}},
                 {"create_revision", kv.create_revision},
                 {"mod_revision", kv.mod_revision},
                 {"version", kv.version},
                 {"lease", kv.lease},
                 {"value", Data{base::Bytes(kv.value)}}});
    return context.go_on();
  }));
  return Exit::kFine;
}

base::Result<> write_bbolt(Context& context) {
  const Options& options = context.options;
  ETCDPP_ASSIGN(const auto source, context.open(options.path));
  ETCDPP_ASSIGN(const auto output, bolt::FileWriter::create(context.env, options.bbolt));
  ETCDPP_ASSIGN(Excerpt excerpt, Excerpt::choose(context, *source));
  ETCDPP_ASSIGN(const auto foreign, source->foreign_buckets());
  source->show(context.progress, "writing rows");
  ETCDPP_TRY(exchange::write_buckets([&](Bucket bucket, const backend::RowVisitor& visit) { return excerpt.scan(bucket, visit); }, output->rows()));
  ETCDPP_ASSIGN(const bolt::Plan plan, output->finish(options.snapshot));
  context.progress.clear();
  Record record{{"written", Data{options.bbolt}}, {"bytes", plan.bytes()}, {"rows", plan.rows}};
  if (excerpt.revision() > 0) {
    record.push_back({"revision", excerpt.revision()});
    record.push_back({"keys", excerpt.keys()});
  }
  if (excerpt.new_leases() > 0) {
    record.push_back({"ended_leases_granted_again", excerpt.new_leases()});
    record.push_back({"their_ttl", Excerpt::kNewLeaseSeconds});
  }
  if (!foreign.empty()) record.push_back({"foreign_buckets_left_out", DataList{foreign}});
  context.printer.print_list(record);
  return {};
}

// Nothing is visible before the file is complete, so an export that a running member has overtaken can be repeated.
base::Result<Exit> export_bbolt(Context& context) {
  constexpr int kTries = 5;
  for (int tries = 0; tries < kTries; ++tries) {
    Context attempt = context;
    const base::Result<> written = write_bbolt(attempt);
    if (!written && is_overtaken(written.error())) continue;
    ETCDPP_TRY(written);
    context.bad_checksums = attempt.bad_checksums;
    context.undecodable = attempt.undecodable;
    return Exit::kFine;
  }
  return Exit::kNoVerdict;
}

}  // namespace

base::Result<Exit> export_command(Context& context) {
  if (!context.options.bbolt.empty()) return export_bbolt(context);
  ETCDPP_ASSIGN(const auto source, context.open_only(context.options.path));
  if (context.printer.format() == Format::kYaml) return print_objects(context, *source, ObjectOrder::kByCreation);
  return export_lines(context, *source);
}

}  // namespace etcdpp::inspect::database
