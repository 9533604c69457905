#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <string>

#include <etcdpp/net/io_thread.h>

#include "basics/byte_stream.h"

namespace etcdpp::net {

struct ListenerCore;

/// The sockets of a listener with TLS, in one I/O thread, from their acceptance until they are a Connection.
///
/// A silent socket costs only its deadline. From its first byte on, a handshake needs one of a limited number of
/// places, because OpenSSL holds about 60 KB for it. If all are taken, a handshake whose client has let it wait for
/// Limits::handshake_patience loses its place. The oldest and the newest of the waiting sockets take turns in getting a
/// place, so nobody starves, and a crowd of stalled ones does not keep a client waiting that comes after them.
///
/// Threads: the I/O thread. Ownership: the core owns this object.
class IncomingHandshakes {
 public:
  IncomingHandshakes(IoThread& io, std::size_t places) : io_(io), free_places_(places) {}

  /// The socket counts as an open connection of the listener already.
  void accept(std::shared_ptr<ListenerCore> core, std::unique_ptr<ByteStream> socket, std::string peer);
  void close_all();

 private:
  class One;
  using List = std::list<One*>;

  void give_out_places();

  IoThread& io_;
  std::size_t free_places_;
  // Each handshake is in one of these lists.
  List without_place_;  // silent, or refused
  List waiting_;        // for a place
  List placed_;
  List slow_;  // these have a place too
  bool newest_next_ = false;
  bool giving_out_ = false;
};

}  // namespace etcdpp::net
