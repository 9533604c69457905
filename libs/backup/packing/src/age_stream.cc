#include "age_stream.h"

#include <string>
#include <utility>

#include <etcdpp/packing/errc.h>

#include "age_header.h"
#include "ciphers.h"

namespace etcdpp::packing {
namespace {

constexpr std::size_t kPlainChunk = 64 * 1024;
constexpr std::size_t kStreamNonceSize = 16;

/// Cuts a stream into chunks. A full one waits for the next byte, because it may be the last.
class ChunkSink : public Sink {
 public:
  explicit ChunkSink(std::size_t size) : size_(size) {}

  base::Result<> write(base::BytesView bytes) override {
    while (!bytes.empty()) {
      if (chunk_.size() == size_) {
        ETCDPP_TRY(pass_on({number_++, false}, chunk_));
        chunk_.clear();
      }
      const base::BytesView fitting = bytes.substr(0, size_ - chunk_.size());
      chunk_ += fitting;
      bytes.remove_prefix(fitting.size());
    }
    return {};
  }
  base::Result<> finish() override { return pass_on({number_, true}, chunk_); }

 private:
  virtual base::Result<> pass_on(ChunkNonce nonce, base::BytesView chunk) = 0;

  const std::size_t size_;
  base::Bytes chunk_;
  std::uint64_t number_ = 0;
};

class Encrypter final : public ChunkSink {
 public:
  Encrypter(base::Bytes key, Sink& next) : ChunkSink(kPlainChunk), key_(std::move(key)), next_(next) {}

 private:
  base::Result<> pass_on(ChunkNonce nonce, base::BytesView chunk) override {
    ETCDPP_TRY(seal(key_, nonce, chunk, sealed_));
    ETCDPP_TRY(next_.write(sealed_));
    return nonce.last ? next_.finish() : base::Result<>();
  }

  const base::Bytes key_;
  Sink& next_;
  base::Bytes sealed_;
};

class Decrypter final : public ChunkSink {
 public:
  Decrypter(std::vector<Identity> identities, Sink& next)
      : ChunkSink(kPlainChunk + kTagSize), identities_(std::move(identities)), next_(next) {}

  base::Result<> write(base::BytesView bytes) override {
    if (!key_.empty()) return ChunkSink::write(bytes);
    head_ += bytes;
    const base::BytesView head = head_;
    const auto size = age_header_size(head.substr(0, kMaxAgeHeaderBytes));
    if (!size && head.size() >= kMaxAgeHeaderBytes) return base::Error(Errc::kDamaged, "the age header is too long");
    if (!size || head.size() < *size + kStreamNonceSize) return {};
    ETCDPP_ASSIGN(const base::Bytes file_key, open_age_header(head.substr(0, *size), identities_));
    ETCDPP_ASSIGN(key_, derive_key(file_key, head.substr(*size, kStreamNonceSize), "payload"));
    return ChunkSink::write(head.substr(*size + kStreamNonceSize));
  }
  base::Result<> finish() override {
    if (key_.empty()) return base::Error(Errc::kDamaged, "the age header is truncated");
    return ChunkSink::finish();
  }

 private:
  base::Result<> pass_on(ChunkNonce nonce, base::BytesView chunk) override {
    // Only an empty stream may end with an empty chunk.
    if (!unseal(key_, nonce, chunk, plain_) || (plain_.empty() && nonce.number != 0))
      return base::Error(Errc::kDamaged, "chunk " + std::to_string(nonce.number + 1) +
                                             " of the age stream fails authentication" +
                                             (nonce.last ? ", or the end is missing" : ""));
    ETCDPP_TRY(next_.write(plain_));
    return nonce.last ? next_.finish() : base::Result<>();
  }

  const std::vector<Identity> identities_;
  Sink& next_;
  base::Bytes head_;
  /// It is empty until the header has been read.
  base::Bytes key_;
  base::Bytes plain_;
};

}  // namespace

base::Result<std::unique_ptr<Sink>> encrypt_for(const std::vector<Recipient>& recipients, Sink& next) {
  ETCDPP_ASSIGN(const base::Bytes file_key, secret_random(kFileKeySize));
  ETCDPP_ASSIGN(const base::Bytes nonce, secret_random(kStreamNonceSize));
  ETCDPP_ASSIGN(const std::string header, make_age_header(file_key, recipients));
  ETCDPP_ASSIGN(base::Bytes key, derive_key(file_key, nonce, "payload"));
  ETCDPP_TRY(next.write(header + nonce));
  return std::unique_ptr<Sink>(std::make_unique<Encrypter>(std::move(key), next));
}

std::unique_ptr<Sink> decrypt_with(std::vector<Identity> identities, Sink& next) {
  return std::make_unique<Decrypter>(std::move(identities), next);
}

}  // namespace etcdpp::packing
