#pragma once

#include <sys/socket.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/net/io_thread.h>

namespace etcdpp::net {

struct SocketAddress {
  sockaddr_storage storage{};
  socklen_t size = 0;
};

struct HostAddresses {
  std::vector<SocketAddress> addresses;  // with port 0
  std::string why;                       // why there are none
  std::vector<std::string> names{};      // the answer to ask_names()
};

/// Finds the addresses of hosts. getaddrinfo() may block for half a minute, so it runs in a thread that lives as long as the
/// lookup. Everybody who needs the same name in the meantime waits for the same thread, so there are never more threads than
/// names.
///
/// Threads: there is one object per I/O thread (see IoThread::local), which alone uses it.
class HostLookups {
 public:
  class Waiter {
   public:
    virtual void on_addresses(const HostAddresses& found) = 0;

   protected:
    ~Waiter() = default;
  };

  explicit HostLookups(IoThread& io);
  ~HostLookups();
  HostLookups(const HostLookups&) = delete;
  HostLookups& operator=(const HostLookups&) = delete;

  /// The address if `host` is one, such as "::1". The result is empty for a name.
  static HostAddresses numeric(const std::string& host);
  /// Looks the name up in the calling thread, which may be any.
  static HostAddresses blocking(const std::string& host);
  /// Calls the waiter later, once.
  void ask(const std::string& host, Waiter& waiter);
  /// The same for all names of an address, in the form of canonical_address().
  void ask_names(const std::string& address, Waiter& waiter);
  /// The waiter is not called any more.
  void forget(Waiter& waiter);

 private:
  struct Home;
  /// A host or an address, and whether its names are wanted.
  using Question = std::pair<std::string, bool>;
  void pose(const Question& question, Waiter& waiter);
  void answer(const Question& question, const HostAddresses& found);

  IoThread& io_;
  const std::shared_ptr<Home> home_;
  std::map<Question, std::vector<Waiter*>> asked_;  // a thread looks up each of these
  std::vector<Waiter*> answering_;
};

}  // namespace etcdpp::net
