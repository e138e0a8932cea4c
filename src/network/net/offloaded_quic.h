#pragma once

#include "net/quic_transport.h"

namespace predastore::net {

// The endpoint moves to its thread for `hold` after each large write on Lane::raft. Short writes
// show that requests arrive singly, and then latency matters more than the home loop's time.
struct OffloadPolicy {
  std::size_t write_min_bytes = std::size_t{16} * 1024;
  Duration hold = 1s;
};

// Like open_quic_transport(), but while Raft sends batches, a dedicated thread encrypts, sends and
// receives the packets. The transport and its streams are still used on the loop of `env`, and
// peers see no difference. The callbacks of `options` must be thread-safe.
Task<Result<std::unique_ptr<QuicTransport>>> open_offloaded_quic(Environment env,
                                                                 boost::asio::io_context& io,
                                                                 QuicOptions options,
                                                                 OffloadPolicy policy);

}  // namespace predastore::net
