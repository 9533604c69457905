#include <etcdpp/peering/peer_client.h>

#include <sys/resource.h>

#include <algorithm>
#include <future>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/net/timer_wheel.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

std::size_t affordable_connections() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return PeerClient::kMostAtOnce;
  return std::clamp<rlim_t>(files.rlim_cur / 4, PeerClient::kMostAtOnce, PeerClient::kMostConnections);
}

}  // namespace

std::string PeerAnswer::header(std::string_view name) const {
  net::HttpRequest lookup;
  lookup.headers = headers;
  return std::string(lookup.header(name));
}

bool PeerAnswer::is_of_cluster(std::uint64_t cluster_id) const { return header("X-Etcd-Cluster-ID") == base::hex(cluster_id); }

/// A request, with the URLs that are still to be asked.
class PeerClient::Question final : private net::HttpClientHandler, private net::Timer {
 public:
  Question(PeerClient& owner, std::vector<std::string> urls, net::OutgoingRequest request, base::Duration patience, Done<PeerAnswer> done)
      : owner_(owner), urls_(std::move(urls)), request_(std::move(request)), patience_(patience), done_(std::move(done)) {}

  static void line_up(std::unique_ptr<Question> question, std::size_t most_sent) {
    Question& self = *question;
    PeerClient& owner = self.owner_;
    if (!owner.client_) return self.done_(base::Error(Errc::kStopped));
    if (self.urls_.empty()) return self.done_(unreachable("the member has no URL"));
    self.line_ = owner.lines_.try_emplace(self.urls_.front() + self.request_.target).first;
    self.line_->second.most_sent = most_sent;
    QuestionList& waiting = self.line_->second.waiting;
    self.place_ = waiting.insert(waiting.end(), std::move(question));
    owner.thread_.arm(self, owner.thread_.now() + self.patience_);
    owner.advance(self.line_);
  }
  void send() {
    answer_ = {};
    net::OutgoingRequest request = request_;
    request.timeouts.read = patience_;
    owner_.thread_.arm(*this, owner_.thread_.now() + patience_);
    call_ = owner_.client_->send(urls_[asked_], std::move(request), *this);
  }
  /// Destroys this object.
  void end(base::Result<PeerAnswer> answer) {
    Done<PeerAnswer> done = std::move(done_);
    PeerClient& owner = owner_;
    const Lines::iterator line = line_;
    (call_ ? line->second.sent : line->second.waiting).erase(place_);
    owner.advance(line);
    done(std::move(answer));
  }

 private:
  static base::Error unreachable(std::string why) { return {std::make_error_code(std::errc::host_unreachable), std::move(why)}; }

  void on_timer() override {
    if (call_) on_failed("it has not answered in time");
    else end(unreachable(urls_.front() + ": it has not answered the earlier requests in time"));
  }
  void on_head(unsigned status, const net::HttpHeaders& headers) override {
    answer_.status = status;
    answer_.headers = headers;
  }
  void on_body(std::string_view bytes) override {
    answer_.body.append(bytes);
    if (answer_.body.size() > kMostBytes) on_failed("its answer is too large");
  }
  void on_end() override { end(std::move(answer_)); }
  void on_failed(const std::string& why) override {
    if (++asked_ == urls_.size()) return end(unreachable(urls_.back() + ": " + why));
    call_.reset();
    send();
  }

  PeerClient& owner_;
  const std::vector<std::string> urls_;
  const net::OutgoingRequest request_;
  const base::Duration patience_;
  Done<PeerAnswer> done_;
  std::size_t asked_ = 0;
  Lines::iterator line_;
  QuestionList::iterator place_;
  PeerAnswer answer_;
  std::unique_ptr<net::HttpClientCall> call_;  // null while the request waits in line
};

PeerClient::PeerClient(net::IoThread& thread, std::shared_ptr<net::Tls> tls, std::string source_address)
    : thread_(thread), most_connections_(affordable_connections()), client_(std::in_place, thread, std::move(tls)) {
  // A new connection would cost each request further round trips.
  client_->keep_idle(most_connections_);
  client_->connect_from(std::move(source_address));
}
PeerClient::~PeerClient() = default;

void PeerClient::ask(std::vector<std::string> urls, net::OutgoingRequest request, base::Duration patience, Done<PeerAnswer> done, base::Duration round_trip) {
  const std::size_t most_sent = std::min(kMostAtOnce * static_cast<std::size_t>(1 + round_trip / kNearby), most_connections_);
  auto question = std::make_unique<Question>(*this, std::move(urls), std::move(request), patience, std::move(done));
  thread_.post([question = std::move(question), most_sent]() mutable { Question::line_up(std::move(question), most_sent); });
}

void PeerClient::advance(Lines::iterator line) {
  auto& [sent, waiting, most_sent] = line->second;
  while (!waiting.empty() && sent.size() < most_sent) {
    sent.splice(sent.end(), waiting, waiting.begin());
    sent.back()->send();
  }
  if (sent.empty()) lines_.erase(line);
}

void PeerClient::stop() {
  std::promise<void> stopped;
  thread_.post([&] {
    while (!lines_.empty()) {
      // The waiting requests end first. Otherwise they would be sent.
      Line& line = lines_.begin()->second;
      (line.waiting.empty() ? line.sent : line.waiting).front()->end(base::Error(Errc::kStopped));
    }
    client_.reset();
    stopped.set_value();
  });
  stopped.get_future().wait();
}

}  // namespace etcdpp::server
