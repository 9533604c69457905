#include "bucket_store.h"

#include <algorithm>
#include <bit>
#include <optional>
#include <utility>
#include <vector>

#include <etcdpp/objects/errc.h>

#include "answers.h"
#include "client.h"
#include "upload.h"

namespace etcdpp::objects {
namespace {

Request request_to_read(const ListedObject& listed) {
  Request request{.method = "GET", .key = listed.object.name};
  if (!listed.version.empty()) request.query["versionId"] = listed.version;
  return request;
}

/// Reads one object. After a broken connection it requests the remaining bytes of the same version.
class Download {
 public:
  Download(BucketClient& client, const ListedObject& source, packing::Sink& into, const Store::Progress& progress)
      : client_(client), source_(source), into_(into), progress_(progress) {}

  /// `store_is_up` tells whether other objects can be read.
  base::Result<> run(const std::function<bool()>& store_is_up) {
    bool was_up = false;
    for (unsigned failures = 0;;) {
      const std::uint64_t before = done_;
      const auto read = read_rest();
      if (read) return into_.finish();
      failures = done_ > before ? 1 : failures + 1;
      if (done_ > before) was_up = false;
      const auto paused = client_.pause_after(read.error(), failures);
      if (paused) continue;
      if (paused.error().code != Errc::kUnavailable || client_.options().outage_timeout <= base::Duration::zero())
        return paused.error();
      // The object is at fault only if the store was up both before and after an attempt.
      const bool is_up = store_is_up();
      if (is_up && was_up) return paused.error();
      was_up = is_up;
      if (!is_up) ETCDPP_TRY(client_.pause_in_outage(paused.error()));
      // A store that has just returned may still fail some requests.
      if (std::exchange(waited_, !is_up) && is_up) failures = 0;
    }
  }

 private:
  base::Result<> read_rest() {
    Request request = request_to_read(source_);
    if (done_ > 0) request.headers["range"] = "bytes=" + std::to_string(done_) + '-';
    if (done_ > 0 && !etag_.empty()) request.headers["if-match"] = etag_;
    request.receiver = [this](const Response& head, base::BytesView piece) { return take(head, piece); };
    position_.reset();
    ETCDPP_TRY(client_.attempt(request));
    if (done_ < size_)
      return base::Error(Errc::kUnavailable, "the server sent only a part of " + client_.address(request.key));
    return {};
  }

  base::Result<> begin_response(const Response& head) {
    if (done_ == 0) {
      etag_ = head.header("etag");
      size_ = parse_size(head.header("content-length")).value_or(0);
    }
    if (head.header("etag") != etag_) return base::Error(Errc::kChanged);
    // A server may ignore the range, and send everything again.
    position_ = head.status == 206 ? done_ : 0;
    if (head.status == 206 && !head.header("content-range").starts_with("bytes " + std::to_string(done_) + '-'))
      return base::Error(Errc::kUnavailable, "the response has the wrong byte range");
    return {};
  }

  base::Result<> take(const Response& head, base::BytesView piece) {
    if (!position_) ETCDPP_TRY(begin_response(head));
    const std::uint64_t known = std::min<std::uint64_t>(done_ - *position_, piece.size());
    *position_ += piece.size();
    ETCDPP_TRY(into_.write(piece.substr(known)));
    done_ += piece.size() - known;
    if (piece.size() > known) client_.note_progress();
    if (progress_) progress_(done_, size_);
    return {};
  }

  BucketClient& client_;
  const ListedObject& source_;
  packing::Sink& into_;
  const Store::Progress& progress_;
  std::string etag_;
  std::uint64_t size_ = 0;
  std::uint64_t done_ = 0;
  bool waited_ = false;
  /// Where in the object the present response is, once it has begun.
  std::optional<std::uint64_t> position_;
};

class BucketStore final : public Store {
 public:
  BucketStore(std::string prefix, std::unique_ptr<BucketClient> client)
      : prefix_(std::move(prefix)), client_(std::move(client)) {}

  std::string address(const std::string& name) const override { return client_->address(prefix_ + name); }

  base::Result<std::unique_ptr<packing::Sink>> put(const std::string& name) override {
    ETCDPP_TRY(check_name(name));
    return std::unique_ptr<packing::Sink>(std::make_unique<Upload>(*client_, prefix_ + name));
  }

  base::Result<> get(const std::string& name, packing::Sink& into, const Progress& progress) override {
    ETCDPP_TRY(check_name(name));
    ListedObject source{Object{prefix_ + name}};
    if (client_->options().include_deleted) {
      const auto keep_oldest = [&source](const ListedObject& listed) -> base::Result<> {
        if (listed.object.name == source.object.name) source.version = listed.version;
        return {};
      };
      ETCDPP_TRY(list_keys(name, keep_oldest));
    }
    ETCDPP_TRY(Download(*client_, source, into, progress).run([&] { return can_read_other_than(source); }));
    last_seen_ = source;
    return {};
  }

  base::Result<> list(const std::string& prefix, const Visit& visit) override {
    std::string previous;
    return list_keys(prefix, [&](const ListedObject& listed) -> base::Result<> {
      Object object = listed.object;
      object.name.erase(0, prefix_.size());
      // Consoles mark a folder with a key that ends with "/".
      if (!check_name(object.name) || std::exchange(previous, object.name) == object.name) return {};
      if (std::has_single_bit(++listed_count_)) samples_.push_back(listed);
      last_seen_ = listed;
      return visit(object);
    });
  }

  base::Result<> remove(const std::string& name) override {
    ETCDPP_TRY(check_name(name));
    const auto removed = client_->call({.method = "DELETE", .key = prefix_ + name});
    if (!removed && removed.error().code != Errc::kNotFound) return removed.error();
    return {};
  }

  std::unique_ptr<Store> clone(std::function<bool()> cancelled) const override {
    auto copy = std::make_unique<BucketStore>(prefix_, client_->clone(std::move(cancelled)));
    copy->samples_ = samples_;
    copy->last_seen_ = last_seen_;
    return copy;
  }

 private:
  base::Result<> list_keys(const std::string& prefix, const std::function<base::Result<>(const ListedObject&)>& visit) {
    for (Query position;;) {
      ETCDPP_ASSIGN(const Answer answer, list_page(prefix, position));
      const auto page = read_list_page(answer.document);
      if (!page || (!position.empty() && page->next == position))
        return base::Error(Errc::kRefused, "the listing of " + address(prefix) + " is malformed");
      for (const ListedObject& listed : page->objects)
        if (listed.object.name.starts_with(prefix_ + prefix)) ETCDPP_TRY(visit(listed));
      if (page->next.empty()) return {};
      position = page->next;
    }
  }

  base::Result<Answer> list_page(const std::string& prefix, const Query& position) {
    Request request{.method = "GET", .key = "", .query = position, .document = "ListBucketResult"};
    // XML cannot carry every key, so the keys are encoded.
    request.query["encoding-type"] = "url";
    request.query["prefix"] = prefix_ + prefix;
    if (client_->options().include_deleted) {
      request.query["versions"] = "";
      request.document = "ListVersionsResult";
      request.field = "IsTruncated";
    } else {
      request.query["list-type"] = "2";
    }
    auto answer = client_->call(request);
    for (; !answer; answer = client_->attempt(request)) ETCDPP_TRY(client_->pause_in_outage(answer.error()));
    client_->note_progress();
    return answer;
  }

  /// Tells an outage from one unreadable object, since both can give status 503. Each call tries the object that was
  /// seen last and the next few samples, because those may be unreadable too.
  bool can_read_other_than(const ListedObject& failed) {
    const auto responds = [&](const ListedObject& other) {
      if (other.object.name == failed.object.name) return false;
      Request request = request_to_read(other);
      request.receiver = [](const Response&, base::BytesView) -> base::Result<> {
        return base::Error(Errc::kCancelled);
      };
      const auto answer = client_->attempt(request);
      return answer || answer.error().code != Errc::kUnavailable;
    };
    if (last_seen_ && responds(*last_seen_)) return true;
    for (std::size_t left = std::min(samples_.size(), kMaxProbes); left > 0; --left) {
      if (responds(samples_.front())) return true;
      std::ranges::rotate(samples_, samples_.begin() + 1);
    }
    return false;
  }

  static constexpr std::size_t kMaxProbes = 2;
  const std::string prefix_;
  const std::unique_ptr<BucketClient> client_;
  /// The 1st, 2nd, 4th, 8th … listed object.
  std::vector<ListedObject> samples_;
  std::uint64_t listed_count_ = 0;
  std::optional<ListedObject> last_seen_;
};

}  // namespace

std::unique_ptr<Store> open_bucket(Location location, Settings settings, std::unique_ptr<Http> http,
                                   const StoreOptions& options) {
  return std::make_unique<BucketStore>(
      std::move(location.prefix),
      std::make_unique<BucketClient>(std::move(location.bucket), std::move(settings), std::move(http), options));
}

}  // namespace etcdpp::objects
