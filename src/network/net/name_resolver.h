#pragma once

#include <functional>
#include <list>
#include <vector>

#include "env/task.h"
#include "env/thread_pool.h"
#include "net/quic_socket.h"

namespace predastore::net {

// Runs each DNS lookup on a dedicated thread that exits afterwards. getaddrinfo cannot be
// interrupted, so in any shared pool an unresponsive name server would delay other work, including
// lookups of other names. The caller bounds the number of lookups. Used on one loop.
class NameResolver {
 public:
  using Lookup = std::function<Result<std::vector<SocketAddress>>()>;

  // `lookup` must own everything it uses: it can outlive the resolver.
  Task<Result<std::vector<SocketAddress>>> run(Lookup lookup);
  // Pending and later calls return Cancelled without waiting for the name server.
  void stop();

 private:
  std::list<ThreadPool> threads_;
  bool is_stopped_ = false;
};

}  // namespace predastore::net
