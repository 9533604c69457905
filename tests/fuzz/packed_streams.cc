// Any bytes as a packed stream, or as a file of keys, are read or refused. How they are cut into pieces does not
// matter.

#include <cstdint>
#include <cstdlib>
#include <string_view>

#include <etcdpp/packing/errc.h>
#include <etcdpp/packing/packing.h>

namespace {

using namespace etcdpp;

/// A few bytes of zstd can stand for very many.
struct LimitedSink final : packing::Sink {
  base::Result<> write(base::BytesView more) override {
    bytes += more;
    if (bytes.size() > 1u << 20) return base::Error(packing::Errc::kLibrary);
    return {};
  }
  base::Result<> finish() override { return {}; }
  base::Bytes bytes;
};

base::Result<base::Bytes> unpacked(std::string_view first, std::string_view second) {
  // The seed packed_streams/encrypted is for this key.
  static const auto keys =
      packing::parse_identities("AGE-SECRET-KEY-1JE06Y6ZF9T2LAPDZHPJ5K8FA9G9H0Z83GDM70LNUMH562QRTEQHSZHJTHC").value();
  LimitedSink out;
  const auto sink = packing::unpack(keys, out);
  ETCDPP_TRY(sink->write(first));
  ETCDPP_TRY(sink->write(second));
  ETCDPP_TRY(sink->finish());
  return out.bytes;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  static_cast<void>(packing::parse_recipients(bytes));
  static_cast<void>(packing::parse_identities(bytes));
  const std::size_t cut = size == 0 ? 0 : data[size - 1] % size;
  const auto whole = unpacked(bytes, ""), in_pieces = unpacked(bytes.substr(0, cut), bytes.substr(cut));
  if (whole && in_pieces && *whole != *in_pieces) std::abort();
  if (!packing::is_packed(bytes) && (!whole || *whole != bytes)) std::abort();
  return 0;
}
