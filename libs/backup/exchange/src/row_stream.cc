#include <etcdpp/exchange/row_stream.h>

#include <string>

#include <etcdpp/base/crc32c.h>
#include <etcdpp/exchange/errc.h>

namespace etcdpp::exchange {

namespace {

constexpr std::size_t kHeadBytes = 8;  // of a frame, and of a row
constexpr unsigned kSizeBits = 30;
constexpr std::uint64_t kLargestSize = (std::uint64_t{1} << kSizeBits) - 1;

void append_head(std::uint64_t head, base::Bytes& out) {
  char bytes[kHeadBytes];
  base::put_be64(bytes, head);
  out.append(bytes, sizeof bytes);
}

base::Error damaged(const char* why) { return base::Error(Errc::kBadStream, why); }

}  // namespace

base::Result<> RowStreamEncoder::add(backend::Bucket bucket, base::BytesView key, base::BytesView value) {
  if (key.size() + value.size() >= kMostRowBytes)
    return base::Error(Errc::kBadRow, "bucket " + std::string(backend::bucket_name(bucket)) + ": a row of 1 GiB cannot be sent to another member");
  if (waiting_.size() == frame_) append_head(0, waiting_);  // flush() fills it
  append_head(static_cast<std::uint64_t>(bucket) << 2 * kSizeBits | key.size() << kSizeBits | value.size(), waiting_);
  waiting_.append(key).append(value);
  ++rows_;
  if (waiting_.size() - frame_ < kFrameBytes) return {};
  return flush();
}

base::Result<> RowStreamEncoder::flush() {
  if (waiting_.size() > frame_) {
    const base::BytesView content = base::BytesView(waiting_).substr(frame_ + kHeadBytes);
    crc_ = base::crc32c(crc_, content);
    base::put_be64(waiting_.data() + frame_, std::uint64_t{content.size()} << 32 | crc_);
  }
  ETCDPP_TRY(sink_(waiting_));
  waiting_.clear();
  frame_ = 0;
  return {};
}

base::Result<> RowStreamEncoder::finish() {
  if (!waiting_.empty()) ETCDPP_TRY(flush());
  append_head(0, waiting_);
  append_head(rows_, waiting_);
  return flush();
}

base::Result<> RowStreamDecoder::feed(base::BytesView bytes, const RowSink& sink) {
  const bool joined = !waiting_.empty();
  if (joined) waiting_.append(bytes);
  base::BytesView rest = joined ? base::BytesView(waiting_) : bytes;
  while (!rest.empty()) {
    ETCDPP_ASSIGN(const std::size_t taken, take(rest, sink));
    if (taken == 0) break;
    rest.remove_prefix(taken);
  }
  if (joined) waiting_.erase(0, waiting_.size() - rest.size());
  else waiting_.assign(rest);
  return {};
}

base::Result<std::size_t> RowStreamDecoder::take(base::BytesView bytes, const RowSink& sink) {
  if (ended_) return damaged("something follows the end mark");
  if (!begun_) {
    if (!kRowStreamBegin.starts_with(bytes.substr(0, kRowStreamBegin.size()))) return damaged("it does not begin as the rows of a database, or has another version");
    begun_ = bytes.size() >= kRowStreamBegin.size();
    return begun_ ? kRowStreamBegin.size() : 0;
  }
  if (bytes.size() < kHeadBytes) return 0;
  const std::uint64_t head = base::get_be64(bytes.data());
  const std::uint64_t size = head >> 32;
  if (size < kHeadBytes || size > kMostFrameBytes) return damaged("a frame has an impossible size");
  if (bytes.size() - kHeadBytes < size) return 0;
  const base::BytesView content = bytes.substr(kHeadBytes, size);
  crc_ = base::crc32c(crc_, content);
  if (crc_ != static_cast<std::uint32_t>(head)) return damaged("the checksum of a frame is wrong");
  ETCDPP_TRY(take_rows(content, sink));
  return kHeadBytes + content.size();
}

base::Result<> RowStreamDecoder::take_rows(base::BytesView content, const RowSink& sink) {
  while (!content.empty()) {
    if (content.size() < kHeadBytes) return damaged("a row is longer than its frame");
    const std::uint64_t head = base::get_be64(content.data());
    content.remove_prefix(kHeadBytes);
    const auto bucket = static_cast<unsigned>(head >> 2 * kSizeBits);
    if (bucket == 0) {
      if (!content.empty() || head != rows_) return damaged("the end mark names another count of rows");
      ended_ = true;
      return {};
    }
    if (bucket > backend::kBuckets.size() || bucket < bucket_) return damaged("a row has an impossible bucket");
    const std::uint64_t key_size = head >> kSizeBits & kLargestSize, value_size = head & kLargestSize;
    if (key_size + value_size > content.size()) return damaged("a row is longer than its frame");
    const base::BytesView key = content.substr(0, key_size), value = content.substr(key_size, value_size);
    if (bucket == bucket_ && key <= base::BytesView(last_key_)) return damaged("a row is not above the one before it");
    ETCDPP_TRY(sink(static_cast<backend::Bucket>(bucket), key, value));
    bucket_ = bucket;
    last_key_.assign(key);
    ++rows_;
    content.remove_prefix(key_size + value_size);
  }
  return {};
}

}  // namespace etcdpp::exchange
