#pragma once

#include <memory>
#include <mutex>

#include <etcdpp/api/http/metrics_page.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/member/ports/reader_pool.h>
#include <etcdpp/net/http1.h>

namespace etcdpp::server {

/// Answers /metrics. A page takes some milliseconds, so the `reader` thread makes it. All clients that ask before it
/// begins get the same page. So there are few pages in memory, however many clients ask, and however slowly they read.
///
/// Threads: any. Ownership: the page and the readers must outlive this object.
class MetricsEndpoint {
 public:
  MetricsEndpoint(const MetricsPage& page, ReaderPool& readers) : page_(page), readers_(readers) {}

  void answer(net::HttpExchangePtr exchange);

 private:
  struct Scrape;

  const MetricsPage& page_;
  ReaderPool& readers_;
  std::mutex mutex_;
  std::weak_ptr<Scrape> next_ ETCDPP_GUARDED_BY(mutex_);  // the job owns the page
};

}  // namespace etcdpp::server
