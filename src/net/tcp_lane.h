#pragma once

#include <memory>
#include <string>

#include "net/dual_transport.h"
#include "net/tcp_tls.h"

namespace predastore::net {

// The state that the listener, the pool and the connections of one transport share.
struct TcpLane {
  Environment env;
  boost::asio::io_context& io;
  QuicOptions common;  // the identity, admission and timeouts of both lanes
  TcpOptions options;
  SslContext tls;                       // for new connections
  std::shared_ptr<BufferPool> buffers;  // for ciphertext
  QuicTransport* quic = nullptr;        // null once the transport is closed

  bool admits(const crypto::Holder& peer) const {
    return quic != nullptr && peer.node != common.self && (!common.admits || common.admits(peer));
  }
  std::string name_of(NodeId node) const {
    const std::string name = common.name_of ? common.name_of(node) : std::string{};
    return name.empty() ? std::to_string(node.value()) : name;
  }
};

}  // namespace predastore::net
