#include "zstd_stream.h"

#include <zstd.h>

#include <string>
#include <utility>

#include <etcdpp/packing/errc.h>

namespace etcdpp::packing {
namespace {

using Compression = std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)>;
using Decompression = std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)>;

/// The fastest of the usual levels, because the machine also runs a member.
constexpr int kZstdLevel = 1;

base::Error zstd_error(Errc code, std::size_t result) {
  return {code, std::string("zstd says: ") + ZSTD_getErrorName(result)};
}

class Compressor final : public Sink {
 public:
  Compressor(Compression context, Sink& next) : context_(std::move(context)), next_(next) {}

  base::Result<> write(base::BytesView bytes) override { return run(bytes, ZSTD_e_continue); }
  base::Result<> finish() override {
    ETCDPP_TRY(run({}, ZSTD_e_end));
    return next_.finish();
  }

 private:
  base::Result<> run(base::BytesView bytes, ZSTD_EndDirective directive) {
    ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
    while (true) {
      ZSTD_outBuffer out{buffer_.data(), buffer_.size(), 0};
      const std::size_t held = ZSTD_compressStream2(context_.get(), &out, &in, directive);
      if (ZSTD_isError(held) != 0) return zstd_error(Errc::kLibrary, held);
      ETCDPP_TRY(next_.write({buffer_.data(), out.pos}));
      if (directive == ZSTD_e_end ? held == 0 : in.pos == in.size) return {};
    }
  }

  const Compression context_;
  Sink& next_;
  base::Bytes buffer_ = base::Bytes(ZSTD_CStreamOutSize(), '\0');
};

class Decompressor final : public Sink {
 public:
  Decompressor(Decompression context, Sink& next) : context_(std::move(context)), next_(next) {}

  base::Result<> write(base::BytesView bytes) override {
    ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
    for (bool holds_more = false; in.pos < in.size || holds_more;) {
      ZSTD_outBuffer out{buffer_.data(), buffer_.size(), 0};
      const std::size_t wanted = ZSTD_decompressStream(context_.get(), &out, &in);
      if (ZSTD_isError(wanted) != 0) return zstd_error(Errc::kDamaged, wanted);
      ETCDPP_TRY(next_.write({buffer_.data(), out.pos}));
      within_frame_ = wanted != 0;
      holds_more = within_frame_ && out.pos == out.size;
    }
    return {};
  }
  base::Result<> finish() override {
    if (within_frame_) return base::Error(Errc::kDamaged, "the end of the compressed data is missing");
    return next_.finish();
  }

 private:
  const Decompression context_;
  Sink& next_;
  base::Bytes buffer_ = base::Bytes(ZSTD_DStreamOutSize(), '\0');
  bool within_frame_ = true;
};

}  // namespace

base::Result<std::unique_ptr<Sink>> compress_into(Sink& next) {
  Compression context(ZSTD_createCCtx(), ZSTD_freeCCtx);
  if (!context) return base::Error(Errc::kLibrary, "zstd is out of memory");
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, kZstdLevel);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, 1);
  return std::unique_ptr<Sink>(std::make_unique<Compressor>(std::move(context), next));
}

base::Result<std::unique_ptr<Sink>> decompress_into(Sink& next) {
  Decompression context(ZSTD_createDCtx(), ZSTD_freeDCtx);
  if (!context) return base::Error(Errc::kLibrary, "zstd is out of memory");
  return std::unique_ptr<Sink>(std::make_unique<Decompressor>(std::move(context), next));
}

}  // namespace etcdpp::packing
