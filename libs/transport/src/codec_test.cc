// The formats of the two streams: as a real etcd sent them, with random messages in random pieces, and with hostile bytes.

#include <doctest/doctest.h>

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <string>
#include <vector>

#include <etcdpp/base/random.h>
#include <etcdpp/proto/raft_codec.h>
#include <etcdpp/transport/errc.h>

#include <support/recorded_sample.h>

#include "append_stream.h"
#include "message_stream.h"

using namespace etcdpp;
using namespace etcdpp::transport;

namespace {

std::string from_hex(std::string_view text) {
  std::string bytes;
  for (std::size_t i = 0; i + 1 < text.size(); i += 2) bytes.push_back(static_cast<char>(std::stoi(std::string(text.substr(i, 2)), nullptr, 16)));
  return bytes;
}

/// Takes what EncodedFrames hands over.
struct Bytes {
  std::string all;
  std::size_t shared = 0;
  void write(std::string_view bytes) { all.append(bytes); }
  void write(const net::SharedPiece& piece) {
    all.append(piece.view());
    ++shared;
  }
};
std::string bytes_of(const EncodedFrames& frames) {
  Bytes bytes;
  frames.send_to(bytes);
  CHECK(bytes.all.size() == frames.size());
  return bytes.all;
}

template <typename Decoder>
std::vector<raft::Message> decode_in_pieces(Decoder& decoder, std::string_view bytes, base::Random& random) {
  std::vector<raft::Message> messages;
  while (!bytes.empty()) {
    const std::size_t size = std::min<std::size_t>(bytes.size(), 1 + random.below(random.one_in(4) ? 20'000 : 30));
    // Copied, so that a sanitizer notices when the decoder keeps a view.
    const std::string piece(bytes.substr(0, size));
    bytes.remove_prefix(size);
    const base::Result<> decoded = decoder.feed(piece, messages);
    REQUIRE_MESSAGE(decoded, decoded.error().message());
  }
  return messages;
}

raft::Message random_message(base::Random& random) {
  raft::Message m;
  m.type = static_cast<raft::MessageType>(random.below(raft::kLastMessageType + 1));
  m.to = 1 + random.below(3);
  m.from = random.next() >> random.below(64);
  m.term = random.below(5);
  m.log_term = random.below(5);
  m.index = random.next() >> random.below(64);
  for (std::uint64_t n = random.below(4); n != 0; --n) {
    m.entries.push_back({static_cast<raft::EntryType>(random.below(3)), random.below(5), random.next() >> random.below(64),
                         base::SharedBytes(std::string(random.below(random.one_in(3) ? 20'000 : 50), 'd'))});
  }
  m.commit = random.below(3);
  m.reject = random.one_in(2);
  m.reject_hint = random.below(3);
  m.context = std::string(random.below(20), '\x01');
  m.vote = random.below(2);
  return m;
}

/// A leader's messages, which mostly continue one another.
std::vector<raft::Message> appends(base::Random& random, std::size_t count) {
  std::vector<raft::Message> messages;
  raft::Term term = 1;
  raft::Index last = 0;
  for (std::size_t i = 0; i < count; ++i) {
    if (random.one_in(10)) ++term;
    raft::Message m;
    m.type = raft::MessageType::kApp;
    m.to = 2;
    m.from = 1;
    m.term = term;
    m.log_term = random.one_in(10) ? term - 1 : term;
    m.index = random.one_in(10) ? random.below(last + 1) : last;
    m.commit = random.below(last + 1);
    last = m.index;
    for (std::uint64_t n = random.below(4); n != 0; --n) m.entries.push_back({raft::EntryType::kNormal, term, ++last, base::SharedBytes(std::string(random.below(6000), 'x'))});
    messages.push_back(std::move(m));
  }
  return messages;
}

void check_equal(const std::vector<raft::Message>& a, const std::vector<raft::Message>& b) {
  REQUIRE(a.size() == b.size());
  for (std::size_t i = 0; i < a.size(); ++i) CHECK(proto::encode_message(a[i]) == proto::encode_message(b[i]));
}

/// A message in the format of the sample peer-streams.
std::string recorded_form(const raft::Message& m) {
  std::ostringstream out;
  out << raft::to_string(m.type) << " to=" << m.to << " from=" << m.from << " term=" << m.term << " log_term=" << m.log_term
      << " index=" << m.index << " commit=" << m.commit << " reject=" << std::boolalpha << m.reject
      << " hint=" << m.reject_hint << " context=" << base::hex(base::BytesView(m.context));
  for (const raft::Entry& entry : m.entries)
    out << ' ' << raft::to_string(entry.type) << '/' << entry.term << '/' << entry.index << '/' << base::hex(entry.data.view());
  return out.str();
}

}  // namespace

TEST_CASE("transport: what etcd sent in its streams is read as what it meant") {
  base::Random random(1);
  const std::string append_stream = from_hex(
      "020000000000000026080310fdcbea85e0e590d9e8011891eddd88f1c9c7fda6012002280130023a04100218034002"
      "0100000000000000000000000000000004"
      "00"
      "010000000000000001000000000000001510021807220f5200a2060a0884f4bea7c9c0e8c8760000000000000006");
  AppendStreamDecoder appends(0xe8b2432e00baa5fd, 0xa6fb1e4f11177691);
  const std::vector<raft::Message> leader = decode_in_pieces(appends, append_stream, random);
  REQUIRE(leader.size() == 3);
  CHECK(leader[0].term == 2);
  CHECK(leader[0].log_term == 1);
  CHECK(leader[0].index == 2);
  CHECK(leader[0].entries.at(0).index == 3);
  CHECK(leader[1].index == 3);
  CHECK(leader[1].commit == 4);
  CHECK(leader[1].log_term == 2);
  CHECK(leader[1].to == 0xe8b2432e00baa5fd);
  CHECK(leader[1].from == 0xa6fb1e4f11177691);
  CHECK(leader[2].entries.at(0).data.size() == 15);

  const std::string message_stream = from_hex(
      "000000000000001c08041091eddd88f1c9c7fda60118fdcbea85e0e590d9e80120023006"
      "00000000000000020808"
      "000000000000002408091091eddd88f1c9c7fda60118fdcbea85e0e590d9e801200262080100000000000000");
  MessageStreamDecoder messages;
  const std::vector<raft::Message> follower = decode_in_pieces(messages, message_stream, random);
  REQUIRE(follower.size() == 2);
  CHECK(follower[0].type == raft::MessageType::kAppResp);
  CHECK(follower[0].index == 6);
  CHECK(follower[1].type == raft::MessageType::kHeartbeatResp);
  CHECK(follower[1].context == std::string("\x01\0\0\0\0\0\0\0", 8));
  EncodedFrames again;
  for (const raft::Message& message : follower) encode_frame(message, again);
  encode_frame_heartbeat(again);
  CHECK(bytes_of(again) == message_stream.substr(0, 36) + message_stream.substr(46) + message_stream.substr(36, 10));
}

TEST_CASE("transport: the captured streams of a whole cluster are read as etcd reads them") {
  test::Folder folder;
  test::unpack_sample(folder.path(), "peer-streams/streams.tar.gz");
  std::size_t streams = 0, compared = 0;
  for (std::filesystem::path path : std::filesystem::directory_iterator(folder.path())) {
    if (path.extension() == ".txt") continue;
    CAPTURE(path.stem().string());
    base::Random random(2);
    std::vector<raft::Message> messages;
    if (path.extension() == ".msgapp") {
      AppendStreamDecoder decoder(7, 8);
      messages = decode_in_pieces(decoder, test::slurp(path), random);
    } else {
      MessageStreamDecoder decoder;
      messages = decode_in_pieces(decoder, test::slurp(path), random);
    }
    std::istringstream expected(test::slurp(path.replace_extension(".txt")));
    std::string line;
    for (const raft::Message& message : messages) {
      REQUIRE(std::getline(expected, line));
      CHECK(recorded_form(message) == line);
    }
    CHECK_FALSE(std::getline(expected, line));
    ++streams;
    compared += messages.size();
  }
  CHECK(streams >= 20);
  CHECK(compared > 1000);
  MESSAGE(compared, " messages in ", streams, " streams");
}

TEST_CASE("transport: random messages come out of a stream as they went in") {
  base::Random random(3);
  std::vector<raft::Message> sent;
  EncodedFrames frames;
  for (int i = 0; i < 500; ++i) {
    sent.push_back(random_message(random));
    encode_frame(sent.back(), frames);
    if (random.one_in(5)) encode_frame_heartbeat(frames);
  }
  MessageStreamDecoder decoder;
  check_equal(decode_in_pieces(decoder, bytes_of(frames), random), sent);
}

TEST_CASE("transport: the messages of a leader are short, and come out as they went in") {
  base::Random random(4);
  const std::vector<raft::Message> sent = appends(random, 500);
  AppendStreamEncoder encoder;
  EncodedFrames frames;
  std::size_t short_ones = 0;
  for (const raft::Message& message : sent) {
    const std::size_t begin = frames.copied().size();
    encoder.encode(message, frames);
    if (frames.copied()[begin] == 1) ++short_ones;
    if (random.one_in(5)) AppendStreamEncoder::encode_heartbeat(frames);
  }
  CHECK(short_ones > 300);
  CHECK(short_ones < 500);
  AppendStreamDecoder decoder(2, 1);
  check_equal(decode_in_pieces(decoder, bytes_of(frames), random), sent);
}

TEST_CASE("transport: large payloads are shared, and not copied") {
  raft::Message message;
  message.type = raft::MessageType::kApp;
  message.entries.push_back({raft::EntryType::kNormal, 1, 1, base::SharedBytes(std::string(100'000, 'x'))});
  message.entries.push_back({raft::EntryType::kNormal, 1, 2, base::SharedBytes(std::string(100, 'y'))});
  EncodedFrames frames;
  encode_frame(message, frames);
  Bytes bytes;
  frames.send_to(bytes);
  CHECK(bytes.shared == 1);
  CHECK(frames.copied().size() < 300);
  CHECK(bytes.all.substr(8) == proto::encode_message(message));
}

TEST_CASE("transport: announced sizes cost nothing, and those above the limit end the stream") {
  std::vector<raft::Message> out;
  const std::string huge(8, '\xff');
  {
    MessageStreamDecoder decoder;
    CHECK(decoder.feed(huge, out).error().code == Errc::kTooLarge);
  }
  {
    // Within the limit, the decoder waits for the bytes without reserving room for them.
    MessageStreamDecoder decoder;
    CHECK(decoder.feed(from_hex("0000000020000000") + "\x08\x08", out));
  }
  {
    AppendStreamDecoder decoder(1, 2);
    CHECK(decoder.feed("\x02" + huge, out).error().code == Errc::kTooLarge);
  }
  {
    // The number of entries has no limit, but each one takes a part of the limit for bytes.
    AppendStreamDecoder decoder(1, 2, 10'000);
    CHECK(decoder.feed("\x01" + huge, out));
    base::Result<> fed;
    for (int i = 0; i < 10'000 && fed; ++i) fed = decoder.feed(std::string(8, '\0'), out);
    REQUIRE(!fed);
    CHECK(fed.error().code == Errc::kTooLarge);
  }
  {
    AppendStreamDecoder decoder(1, 2);
    CHECK(decoder.feed("\x03", out).error().code == Errc::kMalformed);
  }
  CHECK(out.empty());
}

TEST_CASE("transport: the message before a database is cut off from it") {
  raft::Message message;
  message.type = raft::MessageType::kSnap;
  message.term = 3;
  EncodedFrames frames;
  encode_frame(message, frames);
  const std::string stream = bytes_of(frames) + "database";
  for (std::size_t cut = 0; cut <= stream.size(); ++cut) {
    FirstMessageDecoder decoder(100);
    auto first = decoder.feed(base::BytesView(stream).substr(0, cut));
    REQUIRE(first);
    std::string rest;
    if (!*first) {
      first = decoder.feed(base::BytesView(stream).substr(cut));
      rest = decoder.rest();
    } else {
      rest = std::string(decoder.rest()) + stream.substr(cut);
    }
    REQUIRE((first && *first));
    CHECK((*first)->term == 3);
    CHECK(rest == "database");
  }
}
