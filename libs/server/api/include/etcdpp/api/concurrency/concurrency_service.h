#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/api/call/local_client.h>
#include <etcdpp/api/call/service.h>

namespace etcdpp::server {

class OperationRegistry;
class Winners;

/// v3lockpb.Lock and v3electionpb.Election. Their methods only make requests to KV, Lease and Watch, as the caller. So
/// the caller needs the right to read and write the prefix `name/`, and no state lives here: a lock ends with its key.
class ConcurrencyService : public Service {
 public:
  ConcurrencyService(const Basics& basics, const Cluster& cluster, Gate& gate, const net::GrpcServer& server);
  ~ConcurrencyService();
  void add_methods();
  /// Call this for every I/O thread before the listeners start.
  void add_thread(net::IoThread& thread);

 private:
  void lock(net::CallRef call, const Caller& caller, std::string_view message);
  void unlock(net::CallRef call, const Caller& caller, std::string_view message);
  void campaign(net::CallRef call, const Caller& caller, std::string_view message);
  void proclaim(net::CallRef call, const Caller& caller, std::string_view message);
  void leader(net::CallRef call, const Caller& caller, std::string_view message);
  void observe(net::CallRef call, const Caller& caller, std::string_view message);
  void resign(net::CallRef call, const Caller& caller, std::string_view message);

  void contend(net::CallRef call, const Caller& caller, std::string name, std::int64_t lease,
               std::optional<std::string> proposal);
  /// Passes on `lease`, or a new one if it is 0.
  void with_lease(net::CallRef call, const Caller& caller, std::int64_t lease,
                  std::move_only_function<void(net::CallRef, std::int64_t)> then);

  LocalClient client_;
  const std::unique_ptr<Winners> winners_;
  const std::unique_ptr<OperationRegistry> operations_;
};

}  // namespace etcdpp::server
