#include <etcdpp/member/loops/committer.h>

#include <utility>

namespace etcdpp::server {

void Committer::use(std::shared_ptr<backend::Backend> backend) {
  {
    const std::lock_guard lock(mutex_);
    backend_ = std::move(backend);
  }
  changed_.notify_all();
}

void Committer::pause() {
  std::unique_lock lock(mutex_);
  if (!backend_) return;
  backend_->commit_loop().stop();
  changed_.wait(lock, [this]() ETCDPP_WITH_LOCK(mutex_) { return !running_; });
  backend_.reset();
}

base::Result<> Committer::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this]() ETCDPP_WITH_LOCK(mutex_) { return backend_ || stopping_; });
    if (!backend_) return {};
    const std::shared_ptr<backend::Backend> backend = backend_;
    running_ = true;
    if (stopping_) backend->commit_loop().stop();
    lock.unlock();
    const base::Result<> ended = backend->commit_loop().run();
    lock.lock();
    running_ = false;
    changed_.notify_all();
    if (!ended || stopping_) return ended;
    // The loop was paused. The database leaves this object before the next one comes.
    changed_.wait(lock, [&]() ETCDPP_WITH_LOCK(mutex_) { return backend_ != backend || stopping_; });
  }
}

void Committer::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    if (backend_) backend_->commit_loop().stop();
  }
  changed_.notify_all();
}

void Committer::wake() {
  const std::lock_guard lock(mutex_);
  if (backend_) backend_->commit_loop().wake();
}

base::Result<bool> Committer::step() {
  std::shared_ptr<backend::Backend> backend;
  {
    const std::lock_guard lock(mutex_);
    backend = backend_;
  }
  return backend ? backend->commit_loop().step() : base::Result<bool>(false);
}

}  // namespace etcdpp::server
