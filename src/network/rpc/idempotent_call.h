#pragma once

#include "rpc/rpc.h"

namespace predastore::rpc {

// Like Client::call on the bulk lane, for a request that is safe to repeat and has a large
// response.
//
// - It is repeated when its TCP connection breaks. A firewall breaks the connections to all peers
//   together, which parity cannot cover.
// - `deadline` bounds the wait for the start of the response. The body may take 20 s from then:
//   abandoning it on a slow link would only transfer the same bytes again, and the transport
//   detects a dead peer sooner.
Task<Result<Buffer>> call_idempotent(Client& client, Clock& clock, NodeId peer, MessageType type,
                                     BufferChain body, Instant deadline);

}  // namespace predastore::rpc
