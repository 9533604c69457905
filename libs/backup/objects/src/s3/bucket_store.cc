#include "bucket_store.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <etcdpp/objects/errc.h>

#include "answers.h"
#include "client.h"
#include "upload.h"

namespace etcdpp::objects {
namespace {

/// Reads one object. After a broken connection it asks for the rest, and only for that of the same version.
class Download {
 public:
  Download(BucketClient& client, std::string key, packing::Sink& into, const Store::Progress& progress)
      : client_(client), key_(std::move(key)), into_(into), progress_(progress) {}

  base::Result<> run() {
    for (unsigned failures = 0;;) {
      const std::uint64_t before = done_;
      const auto read = read_rest();
      if (read) return into_.finish();
      failures = done_ > before ? 1 : failures + 1;
      ETCDPP_TRY(client_.pause_after(read.error(), failures));
    }
  }

 private:
  base::Result<> read_rest() {
    Request request{.method = "GET", .key = key_};
    if (done_ > 0) request.headers["range"] = "bytes=" + std::to_string(done_) + '-';
    if (done_ > 0 && !etag_.empty()) request.headers["if-match"] = etag_;
    request.receiver = [this](const Response& head, base::BytesView piece) { return take(head, piece); };
    position_.reset();
    ETCDPP_TRY(client_.attempt(request));
    if (done_ < size_) return base::Error(Errc::kUnavailable, "it sends only a part of " + client_.address(key_));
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
      return base::Error(Errc::kUnavailable, "the answer has another part of the object than the request");
    return {};
  }

  base::Result<> take(const Response& head, base::BytesView piece) {
    if (!position_) ETCDPP_TRY(begin_response(head));
    const std::uint64_t known = std::min<std::uint64_t>(done_ - *position_, piece.size());
    *position_ += piece.size();
    ETCDPP_TRY(into_.write(piece.substr(known)));
    done_ += piece.size() - known;
    if (progress_) progress_(done_, size_);
    return {};
  }

  BucketClient& client_;
  const std::string key_;
  packing::Sink& into_;
  const Store::Progress& progress_;
  std::string etag_;
  std::uint64_t size_ = 0;
  std::uint64_t done_ = 0;
  /// Where in the object the present response is, once it has begun.
  std::optional<std::uint64_t> position_;
};

class BucketStore final : public Store {
 public:
  BucketStore(Location location, Settings settings, std::unique_ptr<Http> http, const StoreOptions& options)
      : prefix_(std::move(location.prefix)),
        client_(std::move(location.bucket), std::move(settings), std::move(http), options) {}

  std::string address(const std::string& name) const override { return client_.address(prefix_ + name); }

  base::Result<std::unique_ptr<packing::Sink>> put(const std::string& name) override {
    ETCDPP_TRY(check_name(name));
    return std::unique_ptr<packing::Sink>(std::make_unique<Upload>(client_, prefix_ + name));
  }

  base::Result<> get(const std::string& name, packing::Sink& into, const Progress& progress) override {
    ETCDPP_TRY(check_name(name));
    return Download(client_, prefix_ + name, into, progress).run();
  }

  base::Result<> list(const std::string& prefix, const Visit& visit) override {
    // XML cannot carry every key, so the keys are encoded.
    Query query{{"list-type", "2"}, {"encoding-type", "url"}, {"prefix", prefix_ + prefix}};
    while (true) {
      ETCDPP_ASSIGN(const Answer answer,
                    client_.call({.method = "GET", .key = "", .query = query, .document = "ListBucketResult"}));
      const auto page = read_list_page(answer.document);
      std::string& token = query["continuation-token"];
      if (!page || (!token.empty() && page->next_token == token))
        return base::Error(Errc::kRefused, "its list of " + address(prefix) + " is malformed");
      for (const auto& [key, size, modified] : page->objects) {
        if (!key.starts_with(prefix_ + prefix)) continue;
        // Consoles mark a folder with a key that ends with "/".
        if (const std::string name = key.substr(prefix_.size()); check_name(name))
          ETCDPP_TRY(visit({name, size, modified}));
      }
      if (page->next_token.empty()) return {};
      token = page->next_token;
    }
  }

  base::Result<> remove(const std::string& name) override {
    ETCDPP_TRY(check_name(name));
    const auto removed = client_.call({.method = "DELETE", .key = prefix_ + name});
    if (!removed && removed.error().code != Errc::kNotFound) return removed.error();
    return {};
  }

 private:
  const std::string prefix_;
  BucketClient client_;
};

}  // namespace

std::unique_ptr<Store> open_bucket(Location location, Settings settings, std::unique_ptr<Http> http,
                                   const StoreOptions& options) {
  return std::make_unique<BucketStore>(std::move(location), std::move(settings), std::move(http), options);
}

}  // namespace etcdpp::objects
