#include "deep_stack.h"

#include <pthread.h>

#include <system_error>

#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

void* run_work(void* work) {
  (*static_cast<const std::function<void()>*>(work))();
  return nullptr;
}

}  // namespace

base::Result<> run_on_deep_stack(const std::function<void()>& work) {
  pthread_attr_t attributes;
  int failed = pthread_attr_init(&attributes);
  if (failed == 0) {
    pthread_t thread{};
    failed = pthread_attr_setstacksize(&attributes, kDeepStackBytes);
    if (failed == 0) failed = pthread_create(&thread, &attributes, run_work, const_cast<std::function<void()>*>(&work));
    pthread_attr_destroy(&attributes);
    if (failed == 0) {
      pthread_join(thread, nullptr);
      return {};
    }
  }
  return base::Error(Errc::kNoStack, std::generic_category().message(failed));
}

}  // namespace etcdpp::server
