// Any bytes as the name of an object in an archive, as a chunk or as ARCHIVE-TIMES, are read or refused.

#include <cstdint>
#include <cstdlib>
#include <string>

#include <etcdpp/archive/names.h>
#include <support/fault_env.h>

#include "chunk.h"
#include "number_file.h"

namespace {

using namespace etcdpp;

bool is_read(const std::string& bytes, const archive::Item& item) {
  test::FaultEnv env;
  env.plant("/piece", bytes);
  const auto visit = [](const archive::EntryHead&, base::BytesView) { return base::Result<>(); };
  return archive::read_chunk(env.open("/piece", base::OpenMode::kReadOnly, 0).value(), item, visit).has_value();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  const std::string line = bytes.substr(0, bytes.find('\n'));
  static_cast<void>(archive::parse_timeline(line.substr(0, line.find('/'))));
  static_cast<void>(archive::parse_item(line.substr(line.find('/') + 1)));

  test::FaultEnv env;
  env.plant("/times", archive::encode_number_record({size, 1, 2, 3}) + bytes);
  if (archive::read_number_file(env, "/times").at(0)[0] != size) std::abort();

  const archive::EntryHead head = archive::head_of(bytes);
  const archive::Item item{
      .end = {0, head.index, 1}, .after = head.index - 1, .term = head.term, .request = head.request()};
  static_cast<void>(is_read(bytes, item));
  // Within a frame with the right checksum, the bytes reach the parsers of entries and of moments.
  packing::BytesSink chunk;
  wal::FrameEncoder().append(wal::RecordType::kCrc, bytes, chunk.bytes);
  archive::ChunkWriter writer(chunk, {}, {item.end});
  if (!writer.add(bytes) || !writer.finish() || !is_read(chunk.bytes, item)) std::abort();
  return 0;
}
