#include "stream_reader.h"

#include <algorithm>
#include <utility>

#include <etcdpp/proto/raft_codec.h>

namespace etcdpp::transport {
namespace {

constexpr base::Duration kLeastBetweenDials = std::chrono::milliseconds(100);
constexpr std::size_t kLongestRefusal = 256;

}  // namespace

StreamReader::StreamReader(PeerLink& link, StreamKind kind) : link_(link), kind_(kind) {
  link_.context.thread.arm(*this, link_.context.thread.now());
}

void StreamReader::open() {
  const Transport::Options& options = link_.context.options;
  net::OutgoingRequest request;
  request.target.assign(stream_path(kind_)).append("/").append(base::hex(options.id));
  request.headers = link_.context.introduction;
  request.headers.emplace_back("X-Raft-To", base::hex(link_.id));
  // A peer sends a sign of life at least every two seconds.
  request.timeouts.connect = std::chrono::seconds(1) + options.election_timeout;
  request.timeouts.read = options.read_timeout;
  url_ = link_.urls.pick();
  opened_at_ = link_.context.thread.now();
  refusal_ = 0;
  refusal_text_.clear();
  call_ = link_.context.client->send(url_, std::move(request), *this);
}

void StreamReader::open_later() {
  call_.reset();
  link_.context.thread.arm(*this, std::max(link_.context.thread.now(), opened_at_ + kLeastBetweenDials));
}

void StreamReader::on_head(unsigned status, const net::HttpHeaders& headers) {
  link_.context.note_abilities(link_.id, headers);
  if (status != 200 || !has_streams(headers)) {
    refusal_ = status;
    of_cluster_ = is_of_cluster(headers, link_.context.options);
    of_member_ = is_of_member(headers);
    return;
  }
  if (kind_ == StreamKind::kAppend) decoder_.emplace<AppendStreamDecoder>(link_.context.options.id, link_.id);
  else decoder_.emplace<MessageStreamDecoder>();
  link_.succeeded();
  link_.note(std::nullopt);
  link_.on_stream_opened();
  link_.context.logger.info("established TCP streaming connection with remote peer",
                            {{"stream-reader-type", stream_name(kind_)}, {"local-member-id", base::hex(link_.context.options.id)}, {"remote-peer-id", base::hex(link_.id)}});
}

void StreamReader::on_body(std::string_view bytes) {
  if (refusal_ == 0) return read(bytes);
  refusal_text_.append(bytes.substr(0, kLongestRefusal - refusal_text_.size()));
  // An answer that is no stream ends soon, or is worth nothing.
  if (refusal_text_.size() == kLongestRefusal) on_end();
}

void StreamReader::read(std::string_view bytes) {
  messages_.clear();
  const base::Result<> decoded = std::visit(
      [&](auto& decoder) -> base::Result<> {
        if constexpr (std::is_same_v<std::decay_t<decltype(decoder)>, std::monostate>) return {};
        else return decoder.feed(bytes, messages_);
      },
      decoder_);
  std::uint64_t dropped = 0;
  for (raft::Message& message : messages_)
    if (!link_.context.deliver(std::move(message))) ++dropped;
  link_.context.ledger.change(link_.id, [&](PeerNumbers& numbers) {
    numbers.heard_at = link_.context.thread.now();
    numbers.received_bytes += bytes.size();
    numbers.received_failures += dropped + (decoded ? 0 : 1);
  });
  if (!decoded) on_failed(decoded.error().message());
}

void StreamReader::on_end() {
  if (refusal_ == 0) return on_failed("the peer has ended the stream");
  link_.urls.failed(url_);
  link_.note(of_cluster_ ? meaning_of_refusal(refusal_text_) : of_member_ ? Refusal::kOtherCluster : Refusal::kNotAMember);
  link_.refused(stream_name(kind_), refusal_, refusal_text_, of_cluster_);
  open_later();
}

void StreamReader::on_failed(const std::string& why) {
  const bool lost = reading();
  decoder_.emplace<std::monostate>();
  if (lost) {
    link_.context.logger.warn("lost TCP streaming connection with remote peer",
                              {{"stream-reader-type", stream_name(kind_)}, {"local-member-id", base::hex(link_.context.options.id)}, {"remote-peer-id", base::hex(link_.id)}, {"error", why}});
  } else {
    link_.urls.failed(url_);
  }
  // Why a stream has ended says little: the next attempt, a moment later, tells more.
  if (!lost || call_->fault() == net::ConnectFault::kSilent) link_.note(call_->fault());
  link_.failed(stream_name(kind_), why);
  if (lost) link_.on_stream_lost();
  open_later();
}

}  // namespace etcdpp::transport
