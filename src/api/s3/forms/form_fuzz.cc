// Forms of browsers: the parser does not crash, gives the same result however the bytes are split,
// and leaves no part of the delimiter in the file.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/assert.h"
#include "base/text.h"
#include "s3/forms/form_decoder.h"
#include "s3/forms/post_policy.h"

namespace {

using namespace predastore;
using namespace predastore::s3;

// Everything that was read, or "refused".
std::string decode(std::string_view body, std::size_t piece_size) {
  FormDecoder decoder{"b"};
  std::string found;
  bool is_file = false;
  while (!is_file) {
    if (body.empty()) return "no file";
    const std::string_view piece = body.substr(0, piece_size);
    body.remove_prefix(piece.size());
    const auto begun = decoder.read_fields(Buffer::copy_of(piece));
    if (!begun) return "refused";
    is_file = *begun;
  }
  for (const FormField& field : decoder.fields()) found += field.name + "=" + field.value + "&";
  const std::size_t file_at = found.size();
  while (!decoder.has_ended()) {
    if (decoder.needs_piece()) {
      if (body.empty()) return "no end";
      decoder.add_piece(Buffer::copy_of(body.substr(0, piece_size)));
      body.remove_prefix(std::min(piece_size, body.size()));
    }
    found += decoder.next_of_file().text();
  }
  PREDA_ASSERT(found.find("\r\n--b", file_at) == std::string::npos);
  return found;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  if (size < kFormFieldsMaxBytes / 2) {
    const std::string whole = decode(text, size + 1);
    PREDA_ASSERT(decode(text, 1) == whole);
    PREDA_ASSERT(decode(text, 5) == whole);
  }
  (void)form_boundary(text);
  const std::vector<FormField> fields{{"key", "a"}};
  (void)check_policy(text, fields, "b", WallTime{});
  (void)check_policy(to_base64(as_bytes(text)), fields, "b", WallTime{});
  return 0;
}
