#pragma once

#include <utility>
#include <vector>

#include "chunk/chunk_service.h"
#include "object/object_store.h"
#include "object/packages.h"

namespace predastore::object {

// Takes the packages of a download and passes on their plaintext, once it is authenticated.
class DecryptingSink final : public BodySink {
 public:
  // All outlive this. `chunks` provides the memory.
  DecryptingSink(PackageDecoder& decoder, chunk::ChunkService& chunks, BodySink& sink)
      : decoder_(decoder), chunks_(chunks), sink_(sink) {}

  Task<Result<void>> write(Buffer bytes) override {
    std::vector<Buffer> pieces;
    pieces.push_back(std::move(bytes));
    return write_all(std::move(pieces));
  }
  Task<Result<void>> write_all(std::vector<Buffer> pieces) override {
    MutableBuffer memory = chunks_.stripe_memory(decoder_.output_bytes_max(pieces));
    PREDA_CO_TRY(Buffer plaintext, decoder_.decrypt(pieces, std::move(memory)));
    pieces.clear();  // a slow client holds only the plaintext
    if (plaintext.empty()) co_return Result<void>{};
    co_return co_await sink_.write(std::move(plaintext));
  }

 private:
  PackageDecoder& decoder_;
  chunk::ChunkService& chunks_;
  BodySink& sink_;
};

}  // namespace predastore::object
