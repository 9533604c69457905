#include <etcdpp/exchange/row_stream.h>

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include <etcdpp/base/crc32c.h>
#include <etcdpp/base/random.h>
#include <etcdpp/exchange/errc.h>

namespace etcdpp::exchange {

namespace {

using backend::Bucket;
using StreamRow = std::tuple<Bucket, std::string, std::string>;
using StreamRows = std::vector<StreamRow>;

std::string encoded(const StreamRows& rows) {
  std::string bytes;
  RowStreamEncoder encoder([&](base::BytesView more) -> base::Result<> {
    bytes += more;
    return {};
  });
  for (const auto& [bucket, key, value] : rows) REQUIRE(encoder.add(bucket, key, value));
  REQUIRE(encoder.finish());
  return bytes;
}

struct Decoding {
  StreamRows rows{};
  bool ended = false;
  std::error_code error{};
};

Decoding decoded(std::string_view bytes, std::size_t piece = std::string_view::npos) {
  Decoding out;
  RowStreamDecoder decoder;
  const auto sink = [&](Bucket bucket, base::BytesView key, base::BytesView value) -> base::Result<> {
    out.rows.emplace_back(bucket, key, value);
    return {};
  };
  while (!bytes.empty() && !out.error) {
    const std::string copy(bytes.substr(0, piece));
    bytes.remove_prefix(copy.size());
    if (const auto fed = decoder.feed(copy, sink); !fed) out.error = fed.error().code;
  }
  out.ended = decoder.ended();
  return out;
}

/// Several frames, with a row that is larger than a frame, and empty values.
StreamRows many_rows() {
  StreamRows rows{{Bucket::kAlarm, "a", ""}, {Bucket::kAuthUsers, std::string(3000, 'k'), "v"}, {Bucket::kAuthUsers, "root", "x"}};
  for (int i = 0; i < 400; ++i) rows.emplace_back(Bucket::kKey, "key" + std::to_string(1000 + i), std::string(i == 200 ? 300'000 : static_cast<std::size_t>(i), 'v'));
  rows.emplace_back(Bucket::kMeta, "consistent_index", "12345678");
  return rows;
}

/// A frame with this content as the only one, or behind the frame with the checksum `crc`.
std::string frame(std::string_view content, std::uint32_t crc = 0) {
  std::string out(8, '\0');
  base::put_be64(out.data(), std::uint64_t{content.size()} << 32 | base::crc32c(crc, content));
  return out.append(content);
}

std::string item(std::uint64_t bucket, std::uint64_t key_size, std::uint64_t value_size, std::string_view bytes) {
  std::string out(8, '\0');
  base::put_be64(out.data(), bucket << 60 | key_size << 30 | value_size);
  return out.append(bytes);
}

std::string stream(const std::string& frames) { return std::string(kRowStreamBegin) + frames; }

}  // namespace

TEST_CASE("row stream: all rows come out again, in whatever pieces they arrive") {
  const StreamRows rows = many_rows();
  const std::string bytes = encoded(rows);
  for (const std::size_t piece : {std::size_t{1}, std::size_t{7}, std::size_t{65'536}, std::size_t{131'072}, bytes.size()}) {
    const Decoding out = decoded(bytes, piece);
    CHECK_FALSE(out.error);
    CHECK(out.ended);
    CHECK((out.rows == rows));
  }
  const Decoding nothing = decoded(encoded({}), 3);
  CHECK(nothing.ended);
  CHECK(nothing.rows.empty());
}

TEST_CASE("row stream: one that breaks off anywhere has no end mark, and only true rows") {
  const StreamRows rows = many_rows();
  const std::string bytes = encoded(rows);
  for (std::size_t length = 0; length < bytes.size(); length += length < 500 || length > bytes.size() - 500 ? 1 : 997) {
    const Decoding out = decoded(std::string_view(bytes).substr(0, length));
    CHECK_FALSE(out.error);
    CHECK_FALSE(out.ended);
    CHECK(std::equal(out.rows.begin(), out.rows.end(), rows.begin()));
  }
}

TEST_CASE("row stream: every damage is noticed, and also a frame that is missing") {
  const StreamRows rows = many_rows();
  const std::string bytes = encoded(rows);
  base::Random random(1);
  for (int i = 0; i < 500; ++i) {
    std::string damaged = bytes;
    const std::size_t at = i < 40 ? static_cast<std::size_t>(i) : random.below(damaged.size());
    damaged[at] = static_cast<char>(damaged[at] ^ (1 << random.below(8)));
    const Decoding out = decoded(damaged, 10'000);
    // A frame with a size that is too large may wait for its end for ever.
    CHECK_MESSAGE(!out.ended, at);
    CHECK((!out.error || out.error == Errc::kBadStream));
    CHECK(std::equal(out.rows.begin(), out.rows.end(), rows.begin()));
  }
  const std::size_t first = 8 + (base::get_be64(bytes.data() + kRowStreamBegin.size()) >> 32);
  CHECK(decoded(std::string(bytes).erase(kRowStreamBegin.size(), first)).error == Errc::kBadStream);
  CHECK(decoded(bytes + "x").error == Errc::kBadStream);
}

TEST_CASE("row stream: hostile sizes, buckets and orders are refused, although their checksums are right") {
  const auto refused = [](const std::string& frames) { return decoded(stream(frames)).error == Errc::kBadStream; };
  CHECK_FALSE(refused(frame(item(1, 1, 1, "ab") + item(1, 1, 0, "b") + item(2, 1, 0, "a"))));
  CHECK(refused(frame(item(1, 1, 2, "ab"))));
  CHECK(refused(frame(item(1, (1u << 30) - 1, (1u << 30) - 1, "ab"))));
  CHECK(refused(frame(item(1, 1, 1, "ab") + "x")));
  CHECK(refused(frame(item(11, 1, 1, "ab"))));
  CHECK(refused(frame(item(15, 1, 1, "ab"))));
  CHECK(refused(frame(item(2, 1, 1, "ab") + item(1, 1, 1, "ab"))));
  CHECK(refused(frame(item(1, 1, 1, "ab") + item(1, 1, 1, "ab"))));
  CHECK(refused(frame(item(1, 1, 0, "b") + item(1, 1, 0, "a"))));
  CHECK(refused(frame(item(0, 0, 1, ""))));
  CHECK(refused(frame(item(0, 0, 0, "") + item(1, 1, 0, "a"))));
  CHECK(refused(frame("")));
  CHECK(refused(frame("1234567")));
  // 4 GiB are announced. Nothing waits for them.
  CHECK(refused(std::string(8, '\xff')));
  CHECK(decoded("PUT / HTTP/1.1").error == Errc::kBadStream);
  CHECK(decoded("etcdppr\x02").error == Errc::kBadStream);
}

TEST_CASE("row stream: an error of the sink ends both directions") {
  const auto full = [](auto&&...) -> base::Result<> { return base::Error(std::make_error_code(std::errc::no_space_on_device)); };
  RowStreamEncoder encoder(full);
  REQUIRE(encoder.add(Bucket::kAlarm, "a", "b"));
  CHECK(encoder.finish().error().code == std::errc::no_space_on_device);
  RowStreamDecoder decoder;
  CHECK(decoder.feed(encoded(many_rows()), full).error().code == std::errc::no_space_on_device);
}

}  // namespace etcdpp::exchange
