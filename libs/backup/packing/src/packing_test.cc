// tests/e2e/buckets/snapshots_in_buckets.py compares with the programs age and zstd.

#include <doctest/doctest.h>

#include <string>

#include <etcdpp/base/random.h>
#include <etcdpp/packing/errc.h>
#include <etcdpp/packing/packing.h>

#include "age_stream.h"

namespace etcdpp::packing {
namespace {

// age-keygen has made these for this test.
const std::string kPublic = "age1vwz075vr4h6zaq66wptadhvqmltsjwga7rq4555ga9ydvspy2vvsvnchd7";
const std::string kSecret = "AGE-SECRET-KEY-1JE06Y6ZF9T2LAPDZHPJ5K8FA9G9H0Z83GDM70LNUMH562QRTEQHSZHJTHC";
const std::string kOtherPublic = "age12jcq3wx0jykgclqv36jhcdd07fch58m93zfy64f0uesp444cs36q0k8yta";
const std::string kOtherSecret = "AGE-SECRET-KEY-1KJVH478NZL7EL9K3PAP2X0H9F4W7LVFJ8FEPZKJJ80Y9JRVP47WSEKZLL4";
constexpr std::size_t kChunk = 64 * 1024;

base::Bytes noise(std::size_t size) {
  base::Random random(size);
  base::Bytes bytes(size, '\0');
  for (char& c : bytes) c = static_cast<char>(random.next());
  return bytes;
}

/// Writes pieces of random sizes.
base::Result<> pour(base::BytesView bytes, Sink& sink) {
  base::Random random(bytes.size());
  while (!bytes.empty()) {
    const base::BytesView piece = bytes.substr(0, random.below(random.one_in(2) ? 10 : 3 * kChunk));
    ETCDPP_TRY(sink.write(piece));
    bytes.remove_prefix(piece.size());
  }
  return sink.finish();
}

base::Bytes packed(base::BytesView plain, const std::vector<std::string>& keys, decltype(pack)* how = pack) {
  BytesSink out;
  REQUIRE(pour(plain, *how(read_recipients(keys, "").value(), out).value()));
  REQUIRE(out.finished);
  return out.bytes;
}

base::Result<base::Bytes> unpacked(base::BytesView bytes, const std::string& secret = kSecret) {
  BytesSink out;
  const auto poured = pour(bytes, *unpack(parse_identities(secret).value_or(std::vector<Identity>()), out));
  CHECK(out.finished == poured.has_value());
  ETCDPP_TRY(poured);
  return out.bytes;
}

TEST_CASE("packing: streams of every size come back, with any of the layers") {
  for (const std::size_t size : {0ul, 1ul, kChunk - 1, kChunk, kChunk + 1, 2 * kChunk, 5 * kChunk + 7}) {
    for (const base::Bytes& plain : {noise(size), base::Bytes(size, 'a')}) {
      CAPTURE(size);
      CHECK((unpacked(plain).value() == plain));
      CHECK((unpacked(packed(plain, {})).value() == plain));
      CHECK((unpacked(packed(plain, {kPublic})).value() == plain));
      CHECK((unpacked(packed(plain, {kPublic}, encrypt_for)).value() == plain));
    }
  }
  CHECK(packed(base::Bytes(kChunk, 'a'), {}).size() < 100);
  CHECK(unpacked(packed("two ", {}) + packed("frames", {})).value() == "two frames");
}

TEST_CASE("packing: each recipient opens the stream, and nobody else") {
  const base::Bytes both = packed("text", {kPublic, kOtherPublic}), one = packed("text", {kPublic});
  CHECK(unpacked(both, kSecret).value() == "text");
  CHECK(unpacked(both, kOtherSecret).value() == "text");
  CHECK(unpacked(one, kOtherSecret + '\n' + kSecret).value() == "text");
  CHECK(unpacked(one, kOtherSecret).error().code == Errc::kNoIdentity);
  CHECK(unpacked(one, "").error().code == Errc::kNoIdentity);
  CHECK_FALSE(one.contains("text"));
  CHECK(one != packed("text", {kPublic}));
}

TEST_CASE("packing: every changed byte, every cut and every addition is noticed") {
  const base::Bytes plain = noise(40);
  for (const base::Bytes& whole : {packed(plain, {}), packed(plain, {kPublic})}) {
    for (std::size_t at = 0; at < whole.size(); ++at) {
      CAPTURE(at);
      base::Bytes changed = whole;
      changed[at] ^= 1;
      // Without its first bytes, it is no packed stream. A bit in the header of zstd may be without effect.
      const auto result = unpacked(changed);
      CHECK((!result || *result == (is_packed(changed) ? plain : changed)));
      if (is_packed(whole.substr(0, at))) CHECK(unpacked(whole.substr(0, at)).error().code == Errc::kDamaged);
    }
    CHECK(unpacked(whole + 'x').error().code == Errc::kDamaged);
  }
}

TEST_CASE("packing: whole chunks of age cannot be dropped or exchanged") {
  constexpr std::size_t kSealed = kChunk + 16;
  const base::Bytes whole = packed(noise(3 * kChunk), {kPublic}, encrypt_for);
  const std::size_t head = whole.size() - 3 * kSealed;
  const auto chunk = [&](std::size_t number) { return whole.substr(head + number * kSealed, kSealed); };
  CHECK(unpacked(whole.substr(0, head) + chunk(0) + chunk(1)).error().code == Errc::kDamaged);
  CHECK(unpacked(whole.substr(0, head) + chunk(1) + chunk(0) + chunk(2)).error().code == Errc::kDamaged);
}

TEST_CASE("packing: a mistyped or misplaced key is refused, and not repeated") {
  CHECK(parse_identities("# created: today\r\n\n" + kSecret + "\r\n").value().size() == 1);
  for (std::size_t at = 0; at < kPublic.size(); ++at)
    CHECK_FALSE(parse_recipients(std::string(kPublic).replace(at, 1, kPublic[at] == 'q' ? "p" : "q")));
  CHECK_FALSE(parse_recipients("# nothing\n"));
  CHECK_FALSE(parse_identities(kPublic));
  CHECK_FALSE(read_recipients({""}, ""));
  for (const base::Error& error : {read_recipients({kSecret}, "").error(), read_recipients({}, kSecret).error(),
                                   read_identities({kSecret}).error(), parse_identities(kSecret + 'Q').error()})
    CHECK_FALSE(error.message().contains(kSecret.substr(20, 10)));
}

}  // namespace
}  // namespace etcdpp::packing
