// One set of tests for both stores. The bucket takes part if tests/e2e/buckets/both_stores.py has started its server.

#include <doctest/doctest.h>

#include <filesystem>
#include <string>
#include <vector>

#include <etcdpp/base/random.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/objects/errc.h>
#include <etcdpp/objects/store.h>

#include "s3/bucket_store.h"
#include "s3/upload.h"

namespace etcdpp::objects {
namespace {

/// No resolver knows BUCKET.localhost for sure, so this dials the test's server whatever the header Host says.
struct FixedServer final : Http {
  explicit FixedServer(Endpoint only) : server(std::move(only)) {}
  base::Result<Response> send(const HttpCall& call) override {
    CHECK(call.headers.at("host").starts_with("tests.localhost:"));
    HttpCall redirected = call;
    redirected.server = server;
    return real->send(redirected);
  }
  Endpoint server;
  std::unique_ptr<Http> real = make_http("");
};

struct Stores {
  /// Runs the rest of a test once for each kind of store, each time with an empty one.
  Store& each(bool with_host_names = true) {
    const std::string port = environment_variable("TEST_BUCKET_PORT");
    const std::string place = "s3://tests/a b+ü/" + base::hex(base::random_seed());
    SUBCASE("a directory") {
      store = open_store(directory.path() + "/new", options).value();
    }
    if (port.empty()) return *store;
    const auto settings = [&port](const std::string& host) {
      return Settings{.s3 = parse_endpoint("http://" + host + ':' + port)};
    };
    SUBCASE("a bucket in the path") {
      store = open_bucket(parse_location(place).value(), settings("127.0.0.1"), make_http(""), options);
    }
    if (!with_host_names) return *store;
    SUBCASE("a bucket in the host name") {
      Settings named = settings("localhost");
      named.style = AddressStyle::kVirtual;
      auto http = std::make_unique<FixedServer>(*settings("127.0.0.1").s3);
      store = open_bucket(parse_location(place).value(), named, std::move(http), options);
    }
    return *store;
  }

  base::Result<> put(const std::string& name, base::BytesView bytes) const {
    ETCDPP_ASSIGN(const auto sink, store->put(name));
    ETCDPP_TRY(sink->write(bytes));
    return sink->finish();
  }
  base::Result<base::Bytes> get(const std::string& name) const {
    packing::BytesSink sink;
    ETCDPP_TRY(store->get(name, sink, {}));
    CHECK(sink.finished);
    return sink.bytes;
  }
  std::string names(const std::string& prefix) const {
    std::string all;
    REQUIRE(store->list(prefix, [&all](const Object& object) -> base::Result<> {
      all += object.name + '=' + std::to_string(object.size) + ' ';
      return {};
    }));
    return all;
  }

  base::TemporaryDirectory directory =
      base::TemporaryDirectory::create(base::posix_env(), std::filesystem::temp_directory_path() / "etcdpp-store", "")
          .value();
  bool cancelled = false;
  StoreOptions options{.cancelled = [this] { return cancelled; }};
  std::unique_ptr<Store> store;
};

base::Bytes more_than_a_part() {
  base::Bytes bytes(Upload::kPartSize + 8, '\0');
  for (std::size_t at = 0; at < bytes.size(); at += 8) base::put_le64(&bytes[at], at);
  return bytes;
}

TEST_CASE_FIXTURE(Stores, "store: an object is written, replaced, read and removed") {
  each();
  CHECK(names("") == "");
  CHECK(get("a/b").error().code == Errc::kNotFound);
  CHECK(get("a/b").error().context.contains(store->address("a/b")));
  REQUIRE(put("a/b", "first"));
  CHECK(get("a/b").value() == "first");
  REQUIRE(put("a/b", ""));
  CHECK(get("a/b").value() == "");
  CHECK(store->remove("a/b"));
  CHECK(store->remove("a/b"));
  CHECK(names("") == "");
}

TEST_CASE_FIXTURE(Stores, "store: names are listed in order, by any prefix, and may have any sign") {
  each();
  for (const char* name : {"b", "a/y/z", "a.b", "a/x", "a0", "c +%41&<?#=ä"}) REQUIRE(put(name, "12"));
  CHECK(names("") == "a.b=2 a/x=2 a/y/z=2 a0=2 b=2 c +%41&<?#=ä=2 ");
  CHECK(names("a") == "a.b=2 a/x=2 a/y/z=2 a0=2 ");
  CHECK(names("a/") == "a/x=2 a/y/z=2 ");
  CHECK(names("a/y/z") == "a/y/z=2 ");
  CHECK(names("b/") == "");
  CHECK(get("c +%41&<?#=ä").value() == "12");
  CHECK(store->list("a", [this](const Object& object) { return store->remove(object.name); }));
  CHECK(names("") == "b=2 c +%41&<?#=ä=2 ");
}

TEST_CASE_FIXTURE(Stores, "store: no name leads out of it") {
  each();
  for (const char* name : {"", "/a", "a/", "../a", "a/../../b", "a//b", "."}) {
    CHECK(put(name, "").error().code == Errc::kBadName);
    CHECK(get(name).error().code == Errc::kBadName);
    CHECK(store->remove(name).error().code == Errc::kBadName);
  }
}

TEST_CASE_FIXTURE(Stores, "store: a large object appears only at its end, and an abandoned one changes nothing") {
  each(false);
  const base::Bytes large = more_than_a_part();
  REQUIRE(put("a", "old"));
  {
    const auto abandoned = store->put("a").value();
    REQUIRE(abandoned->write(large));
    CHECK(names("") == "a=3 ");
  }
  CHECK(get("a").value() == "old");
  REQUIRE(put("a", large));
  packing::BytesSink sink;
  std::uint64_t told = 0;
  REQUIRE(store->get("a", sink, [&](std::uint64_t done, std::uint64_t size) { told = size == done ? done : 0; }));
  CHECK((sink.bytes == large));
  CHECK(told == large.size());

  packing::BytesSink cut;
  CHECK(store->get("a", cut, [this](std::uint64_t, std::uint64_t) { cancelled = true; }).error().code ==
        Errc::kCancelled);
  CHECK_FALSE(cut.finished);
}

TEST_CASE_FIXTURE(Stores, "store: a URL is a directory only if that exists already") {
  std::string warnings;
  options.warn = [&warnings](const std::string& text) { warnings += text; };
  for (const char* url : {"gs://b/x", "S3://b", "s3:/b", "s3:b", "s3//b", " s3://b", "\"s3://b\"", "azure:/b",
                          "file:///b", "arn:aws:s3:::b", "host:/b", "https://key:sesame@host/b"}) {
    const auto opened = open_store(url, options);
    REQUIRE_FALSE(opened);
    CHECK(opened.error().code == Errc::kBadName);
    CHECK_FALSE(opened.error().context.contains("sesame"));
  }
  for (const char* path : {"", "s3/b", "at-12:30/b", "/mnt/host:/b", "./gs://b"}) CHECK(open_store(path, options));
  CHECK(warnings == "");

  std::filesystem::create_directories(directory.path() + "/gs:/old");
  CHECK_FALSE(open_store(directory.path() + "/gs://new", options));
  store = open_store(directory.path() + "/gs://old", options).value();
  CHECK(put("a", "b"));
  CHECK(warnings.contains("is a local directory"));
}

TEST_CASE_FIXTURE(Stores, "store: a cancelled call changes nothing") {
  each();
  cancelled = true;
  CHECK(put("a", "b").error().code == Errc::kCancelled);
  CHECK(store->list("", {}).error().code == Errc::kCancelled);
  cancelled = false;
  CHECK(names("") == "");
}

}  // namespace
}  // namespace etcdpp::objects
