#include "object/object_store.h"

namespace predastore::object {

std::uint64_t ObjectReader::begin_of(PartNumber number) const {
  std::uint64_t begin = 0;
  for (const ObjectPart& part : record().parts) {
    if (part.part_number == number) break;
    begin += part.size_bytes;
  }
  return begin;
}

Result<void> ObjectReader::unlock(crypto::Secret /*data_key*/) {
  if (!record().encryption.is_encrypted()) return {};
  return make_error(ErrorCode::Unsupported, "this reader cannot decrypt objects");
}

Task<Result<void>> BodySink::write_all(std::vector<Buffer> pieces) {
  for (Buffer& piece : pieces) {
    PREDA_CO_CHECK(co_await write(std::move(piece)));
  }
  co_return Result<void>{};
}

Task<Result<std::unique_ptr<StagedObject>>> ObjectStore::stage(PutRequest /*request*/) {
  co_return make_error(ErrorCode::Unsupported, "this object store cannot stage objects");
}

}  // namespace predastore::object
