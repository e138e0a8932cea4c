#pragma once

#include <string>

#include "rpc/rpc.h"

namespace predastore::rpc {

// Sends the body or the error. `call` outlives the task.
inline Task<void> respond(Call& call, Result<std::string> body) {
  if (!body) return call.answer(std::move(body).error());
  return call.answer(BufferChain{Buffer::take(*std::move(body))});
}

template <class T, class Encode>
Task<void> respond(Call& call, const Result<T>& result, Encode encode) {
  return result ? respond(call, encode(*result)) : call.answer(result.error());
}

}  // namespace predastore::rpc
