#include "cluster/addresses/address_messages.h"

#include <utility>

#include "base/codec.h"

namespace predastore::cluster {

std::string encode_address_request(const AddressRequest& request) {
  Encoder out;
  out.string(request.name).string(request.address).string(request.stored);
  out.le(static_cast<std::uint8_t>(request.wants_nodes));
  return out.str();
}

Result<AddressRequest> decode_address_request(ByteSpan bytes) {
  Decoder in{bytes};
  AddressRequest request;
  request.name = in.string();
  request.address = in.string();
  request.stored = in.string();
  request.wants_nodes = in.le<std::uint8_t>() != 0;
  if (!in.ok()) return make_error(ErrorCode::Corruption, "invalid address request");
  return request;
}

std::string encode_address_response(const AddressResponse& response) {
  Encoder out;
  out.le(static_cast<std::uint8_t>(response.is_confirmed));
  out.le(static_cast<std::uint32_t>(response.nodes.size()));
  for (const NodeAddress& node : response.nodes)
    out.le(node.node.value()).string(node.name).string(node.address);
  return out.str();
}

Result<AddressResponse> decode_address_response(ByteSpan bytes) {
  Decoder in{bytes};
  AddressResponse response;
  response.is_confirmed = in.le<std::uint8_t>() != 0;
  const auto count = in.le<std::uint32_t>();
  while (in.ok() && response.nodes.size() < count) {
    NodeAddress& node = response.nodes.emplace_back();
    node.node = NodeId{in.le<std::uint64_t>()};
    node.name = in.string();
    node.address = in.string();
  }
  if (!in.ok()) return make_error(ErrorCode::Corruption, "invalid address response");
  return response;
}

Task<Result<AddressResponse>> exchange_addresses(rpc::Client* client, AddressBook* book,
                                                 NodeId peer, AddressRequest request,
                                                 Instant deadline) {
  BufferChain body{Buffer::take(encode_address_request(request))};
  const auto bytes =
      co_await client->call(peer, rpc::MessageType::addresses, std::move(body), deadline);
  if (!bytes && bytes.error().code == ErrorCode::Unsupported) co_return AddressResponse{};
  if (!bytes) co_return bytes.error();
  PREDA_CO_TRY(AddressResponse response, decode_address_response(*bytes));
  for (const NodeAddress& node : response.nodes) book->add(AddressSource::reported, node);
  co_return response;
}

}  // namespace predastore::cluster
