#include <etcdpp/packing/packing.h>

#include <functional>
#include <utility>

#include <etcdpp/packing/errc.h>

#include "age_stream.h"
#include "zstd_stream.h"

namespace etcdpp::packing {
namespace {

bool is_age(base::BytesView beginning) {
  return beginning.starts_with("age-encryption.org/");
}
bool is_armored_age(base::BytesView beginning) {
  return beginning.starts_with("-----BEGIN AGE ENCR");
}

bool is_zstd(base::BytesView beginning) {
  // pzstd begins with a frame that readers skip.
  const bool skippable = beginning.size() >= 4 && (beginning[0] & 0xf0) == 0x50 && beginning.substr(1, 3) == "*M\x18";
  return skippable || beginning.starts_with("\x28\xb5\x2f\xfd");
}

/// Two sinks, of which the first writes to the second.
class Chain final : public Sink {
 public:
  Chain(std::unique_ptr<Sink> first, std::unique_ptr<Sink> second)
      : second_(std::move(second)), first_(std::move(first)) {}
  base::Result<> write(base::BytesView bytes) override { return first_->write(bytes); }
  base::Result<> finish() override { return first_->finish(); }

 private:
  const std::unique_ptr<Sink> second_;
  const std::unique_ptr<Sink> first_;
};

/// Removes one layer, if the beginning of the stream shows that it has this layer.
class OptionalLayer final : public Sink {
 public:
  /// Returns the sink that removes the layer, or null.
  using Choose = std::function<base::Result<std::unique_ptr<Sink>>(base::BytesView beginning, Sink& next)>;
  OptionalLayer(Choose choose, Sink& next) : choose_(std::move(choose)), next_(next) {}

  base::Result<> write(base::BytesView bytes) override {
    if (chosen_ != nullptr) return chosen_->write(bytes);
    beginning_ += bytes;
    return beginning_.size() < kMagicBytes ? base::Result<>() : decide();
  }
  base::Result<> finish() override {
    if (chosen_ == nullptr) ETCDPP_TRY(decide());
    return chosen_->finish();
  }

 private:
  base::Result<> decide() {
    ETCDPP_ASSIGN(layer_, choose_(beginning_, next_));
    chosen_ = layer_ ? layer_.get() : &next_;
    return chosen_->write(std::exchange(beginning_, {}));
  }

  const Choose choose_;
  Sink& next_;
  base::Bytes beginning_;
  std::unique_ptr<Sink> layer_;
  Sink* chosen_ = nullptr;
};

}  // namespace

base::Result<std::unique_ptr<Sink>> pack(const std::vector<Recipient>& recipients, Sink& next) {
  if (recipients.empty()) return compress_into(next);
  ETCDPP_ASSIGN(auto encrypter, encrypt_for(recipients, next));
  ETCDPP_ASSIGN(auto compressor, compress_into(*encrypter));
  return std::unique_ptr<Sink>(std::make_unique<Chain>(std::move(compressor), std::move(encrypter)));
}

std::unique_ptr<Sink> unpack(std::vector<Identity> identities, Sink& next) {
  using Chosen = base::Result<std::unique_ptr<Sink>>;
  const auto zstd = [](base::BytesView beginning, Sink& to) {
    return is_zstd(beginning) ? decompress_into(to) : Chosen();
  };
  auto age = [keys = std::move(identities)](base::BytesView beginning, Sink& to) -> Chosen {
    if (is_armored_age(beginning))
      return base::Error(Errc::kNoIdentity, "they are in the text form of `age --armor`, which only `age -d` opens");
    return is_age(beginning) ? decrypt_with(keys, to) : nullptr;
  };
  auto inner = std::make_unique<OptionalLayer>(zstd, next);
  auto outer = std::make_unique<OptionalLayer>(std::move(age), *inner);
  return std::make_unique<Chain>(std::move(outer), std::move(inner));
}

bool is_packed(base::BytesView beginning) {
  return is_age(beginning) || is_armored_age(beginning) || is_zstd(beginning);
}

}  // namespace etcdpp::packing
