#include "volume/msgpack.h"

#include "volume/mpack_library.h"

namespace predastore::volume {

// NOLINTBEGIN(clang-diagnostic-used-but-marked-unused): libmpack marks all its functions.
PackReader::Token PackReader::next() {
  mpack_tokbuf_t state;
  mpack_tokbuf_init(&state);
  mpack_token_t token{};
  const char* data = rest_.data();
  std::size_t size = rest_.size();
  is_valid_ = is_valid_ && size > 0 && mpack_read(&state, &data, &size, &token) == MPACK_OK;
  if (!is_valid_) return {};
  rest_ = {data, size};
  switch (token.type) {
    case MPACK_TOKEN_NIL: return {};
    case MPACK_TOKEN_BOOLEAN: return {Kind::number, token.data.value.lo};
    case MPACK_TOKEN_UINT: return {Kind::number, mpack_unpack_uint(token)};
    case MPACK_TOKEN_SINT:
      return {Kind::number, static_cast<std::uint64_t>(mpack_unpack_sint(token))};
    case MPACK_TOKEN_ARRAY: return {Kind::array, token.length};
    case MPACK_TOKEN_MAP: return {Kind::map, token.length};
    case MPACK_TOKEN_BIN:
    case MPACK_TOKEN_STR:
    case MPACK_TOKEN_EXT: return {Kind::bytes, token.length};
    default: return {Kind::other};
  }
}
// NOLINTEND(clang-diagnostic-used-but-marked-unused)

std::uint64_t PackReader::expect(Kind kind) {
  const Token token = next();
  if (token.kind != kind && token.kind != Kind::nil) is_valid_ = false;
  return is_valid_ ? token.value : 0;
}

std::string_view PackReader::take(std::uint64_t count) {
  if (count > rest_.size()) is_valid_ = false;
  const std::string_view taken = rest_.substr(0, is_valid_ ? count : 0);
  rest_.remove_prefix(taken.size());
  return taken;
}

void PackReader::skip() {
  for (std::uint64_t left = 1; left > 0 && is_valid_; --left) {
    const Token token = next();
    if (token.kind == Kind::array) left += token.value;
    if (token.kind == Kind::map) left += 2 * token.value;
    if (token.kind == Kind::bytes) take(token.value);
  }
}

}  // namespace predastore::volume
