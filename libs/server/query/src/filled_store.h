#pragma once

#include <stdlib.h>

#include <filesystem>
#include <memory>
#include <string>

#include <doctest/doctest.h>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/random.h>
#include <etcdpp/mvcc/store.h>

namespace etcdpp::server {

/// A store with its own database, with keys that were put, put again and deleted.
class FilledStore {
 public:
  FilledStore() {
    std::string pattern = (std::filesystem::temp_directory_path() / "etcdpp-selector-XXXXXX").string();
    REQUIRE(::mkdtemp(pattern.data()) != nullptr);
    directory_ = pattern;
    backend::Options options;
    options.data_dir = directory_;
    options.env = &base::posix_env();
    options.clock = &clock_;
    options.logger = &base::null_logger();
    options.cluster_id = options.member_id = 1;
    auto opened = backend::Backend::open(options);
    REQUIRE(opened);
    backend_ = *std::move(opened);
    store = std::make_unique<mvcc::Store>(*backend_, views_, nullptr, nullptr);
    REQUIRE(store->restore());
    base::Random random(7);
    for (int i = 0; i < 3000; ++i) {
      mvcc::WriteTxn txn(*store);
      const std::string key = "k/" + std::to_string(random.below(800));
      if (random.one_in(7)) {
        txn.delete_range(mvcc::KeyRange::single(key));
      } else {
        // Some values are equal, some have a common beginning of more than eight bytes, and some are short.
        txn.put(key, random.one_in(2) ? "the same beginning/" + std::to_string(random.below(50)) : std::to_string(random.below(20)), 0);
      }
      txn.end();
      backend_->buffer().set_applied(static_cast<std::uint64_t>(i + 1), 1);
    }
    store->publish(3000);
  }
  ~FilledStore() {
    store.reset();
    backend_.reset();
    std::filesystem::remove_all(directory_);
  }

  mvcc::RangeReader reader() const { return *mvcc::RangeReader::open(store->views()); }

  /// Call this after the end of a WriteTxn. The entry then counts as applied, and readers see it.
  void publish() {
    backend_->buffer().set_applied(++index_, 1);
    store->publish(index_);
  }

  std::unique_ptr<mvcc::Store> store;

 private:
  mvcc::Views views_;
  std::string directory_;
  base::ManualClock clock_;
  std::uint64_t index_ = 3000;
  std::unique_ptr<backend::Backend> backend_;
};

}  // namespace etcdpp::server
