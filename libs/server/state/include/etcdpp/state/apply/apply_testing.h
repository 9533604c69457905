#pragma once

#include <stdlib.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <google/protobuf/text_format.h>

#include <etcdpp/base/clock.h>
#include <etcdpp/mvcc/revision.h>
#include <etcdpp/state/apply/applier.h>

#include <mvccpb/kv.pb.h>

namespace etcdpp::server {

/// Everything that apply changes, with its own database, but without raft, log and clients.
struct ApplyFixture {
  struct Directory {
    std::string path = (std::filesystem::temp_directory_path() / "etcdpp-apply-XXXXXX").string();
    Directory() { REQUIRE(::mkdtemp(path.data()) != nullptr); }
    ~Directory() { std::filesystem::remove_all(path); }
  } directory;
  base::ManualClock clock;
  MemberMetrics metrics;
  ComparisonMemo comparisons;
  Quota quota{0};
  config::Config config;
  std::unique_ptr<mvcc::Views> views;
  SharedLessor lessor;
  std::unique_ptr<AppliedState> applied_state;
  backend::Backend* backend = nullptr;  // those of `applied_state`
  mvcc::Store* store = nullptr;
  std::uint64_t index = 0;

  ApplyFixture() {
    config.data_dir = directory.path;
    open();
  }

  void open() {
    applied_state.reset();
    views = std::make_unique<mvcc::Views>();
    auto opened = AppliedState::open({.config = config, .env = base::posix_env(), .clock = clock, .logger = base::null_logger(), .views = *views, .lessor = lessor});
    if (!opened) FAIL("open: " << opened.error().message());
    applied_state = *std::move(opened);
    backend = applied_state->backend.get();
    store = &applied_state->store;
    index = applied_state->opened_index();
    lessor.use(applied_state->lessor);
    store->publish(index);
  }

  ApplyState state() {
    return {*applied_state, {.lessor = lessor, .quota = quota, .clock = clock, .logger = base::null_logger(), .metrics = metrics, .comparisons = comparisons}};
  }

  void commit() {
    const auto work = [this] {
      for (;;) {
        const auto worked = backend->commit_loop().step();
        if (!worked) FAIL("commit: " << worked.error().message());
        if (!*worked) return;
      }
    };
    work();
    backend->freeze();
    work();
  }

  /// The rows of all buckets but `meta`, as text.
  std::vector<std::string> rows() {
    commit();
    std::vector<std::string> all;
    for (const backend::Bucket bucket : backend::kBuckets) {
      if (bucket == backend::Bucket::kMeta) continue;
      const auto scanned = backend->scan_bucket(bucket, [&](base::BytesView key, base::BytesView value) -> base::Result<> {
        all.push_back(bucket == backend::Bucket::kKey ? key_row(key, value)
                                                      : std::string(backend::bucket_name(bucket)) + " " + base::hex(key) + "=" + base::printable(value));
        return {};
      });
      REQUIRE(scanned);
    }
    return all;
  }

 private:
  static std::string key_row(base::BytesView key, base::BytesView value) {
    const auto at = mvcc::decode_row_key(key);
    REQUIRE(at);
    mvccpb::KeyValue row;
    REQUIRE(row.ParseFromArray(value.data(), static_cast<int>(value.size())));
    return std::to_string(at->revision.main) + "." + std::to_string(at->revision.sub) + (at->tombstone ? "t " : " ") + row.ShortDebugString();
  }
};

}  // namespace etcdpp::server
