#pragma once

#include <string>
#include <vector>

#include "base/buffer.h"
#include "cluster/addresses/address_book.h"
#include "rpc/rpc.h"

// The bodies of rpc::MessageType::addresses: docs/internals/addresses.md.
namespace predastore::cluster {

struct AddressRequest {
  std::string name{};
  std::string address{};  // at which the caller listens; empty unless it is a server
  std::string stored{};   // if set, the caller wants to replace this address in the metadata
  bool wants_nodes = false;
};

struct AddressResponse {
  bool is_confirmed = false;  // the caller may replace its stored address
  std::vector<NodeAddress> nodes{};
};

// The decoders fail with Corruption, and ignore what a later version appends.
std::string encode_address_request(const AddressRequest& request);
Result<AddressRequest> decode_address_request(ByteSpan bytes);
std::string encode_address_response(const AddressResponse& response);
Result<AddressResponse> decode_address_response(ByteSpan bytes);

// Adds the nodes that `peer` reports to `book`. A peer of an older release reports nothing.
Task<Result<AddressResponse>> exchange_addresses(rpc::Client* client, AddressBook* book,
                                                 NodeId peer, AddressRequest request,
                                                 Instant deadline);

}  // namespace predastore::cluster
