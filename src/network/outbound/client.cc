#include "outbound/client.h"

#include <utility>

namespace predastore::outbound {

Task<Result<std::optional<Buffer>>> Body::read_all(std::size_t max_bytes) {
  constexpr std::size_t kPieceBytes = 256 * 1024;
  for (BufferChain pieces; pieces.size() <= max_bytes;) {
    const std::size_t wanted_bytes = std::min(kPieceBytes, max_bytes - pieces.size()) + 1;
    PREDA_CO_TRY(Buffer piece, co_await read(wanted_bytes));
    if (piece.empty()) co_return std::optional{pieces.flatten()};
    pieces.append(std::move(piece));
  }
  co_return std::optional<Buffer>{};
}

Task<Result<Response>> Client::fetch(Request request, std::size_t body_max_bytes) {
  PREDA_CO_TRY(Response response, co_await send(std::move(request)));
  const std::unique_ptr<Body> stream = std::move(response.stream);
  PREDA_CO_TRY(const auto body, co_await stream->read_all(body_max_bytes));
  if (!body) co_return make_error(ErrorCode::Io, "the response is too large");
  response.body = *body;
  co_return response;
}

}  // namespace predastore::outbound
