#include "exchange.h"

#include <utility>

namespace etcdpp::net {

Exchange::~Exchange() {
  if (!begun_) respond(HttpResponse::text(500, "Internal Server Error\n"));
  end();
  if (destroyed_ != nullptr) *destroyed_ = true;
  if (sender_ != nullptr) sender_->on_exchange_gone();
}

void Exchange::respond(HttpResponse response) {
  if (!open_ || begun_) return;
  const bool bodyless = response.status / 100 == 1 || response.status == 204 || response.status == 304;
  if (!bodyless) response.headers.emplace_back("Content-Length", std::to_string(response.body.size() + response.shared_body.size()));
  send_head(response.status, response.headers, false);
  if (!head_only_ && !bodyless) {
    if (!response.body.empty()) sender_->send_body(response.body);
    if (!response.shared_body.empty()) sender_->send_body(SharedPiece(std::move(response.shared_body)));
  }
  finish();
}

void Exchange::begin(unsigned status, HttpHeaders headers) {
  if (open_ && !begun_) send_head(status, headers, true);
}

bool Exchange::switch_protocols(const HttpHeaders& headers, std::unique_ptr<HttpUpload> reader) {
  if (!open_ || begun_) return false;
  begun_ = sender_->switch_protocols(headers, std::move(reader));
  return begun_;
}

void Exchange::send_head(unsigned status, const HttpHeaders& headers, bool streamed) {
  begun_ = true;
  HttpHeaders all = std::exchange(common_headers_, {});
  all.insert(all.end(), headers.begin(), headers.end());
  all.emplace_back("Date", thread_.http_date());
  sender_->send_head(status, all, streamed);
}

void Exchange::write(std::string_view bytes) {
  if (!sends_body() || bytes.empty()) return;
  sender_->send_body(bytes);
  above_low_water_ = sender_->unread() > low_water_;
}

void Exchange::write(SharedPiece piece) {
  if (!sends_body() || piece.size() == 0) return;
  sender_->send_body(std::move(piece));
  above_low_water_ = sender_->unread() > low_water_;
}

void Exchange::end() {
  if (open_ && begun_) finish();
}

void Exchange::finish() {
  open_ = false;
  sender_->end_response();
}

void Exchange::set_on_writable(std::size_t low_water, std::move_only_function<void()> callback) {
  low_water_ = low_water;
  above_low_water_ = pending_send_bytes() > low_water;
  on_writable_ = std::move(callback);
}

void Exchange::disconnect() {
  if (!std::exchange(open_, false)) return;
  if (auto callback = std::exchange(on_closed_, nullptr)) callback();
}

void Exchange::announce_shutdown() {
  if (auto callback = std::exchange(on_shutdown_, nullptr); callback && open_) callback();
}

void Exchange::check_writable() {
  if (!open_ || !on_writable_ || !above_low_water_ || sender_->unread() > low_water_) return;
  above_low_water_ = false;
  bool destroyed = false;
  destroyed_ = &destroyed;
  // The callback may replace itself.
  auto callback = std::exchange(on_writable_, nullptr);
  callback();
  if (destroyed) return;
  destroyed_ = nullptr;
  if (!on_writable_) on_writable_ = std::move(callback);
}

}  // namespace etcdpp::net
