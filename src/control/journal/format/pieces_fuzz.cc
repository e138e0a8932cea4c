#include <span>

#include "base/codec.h"
#include "journal/format/envelope.h"
#include "journal/format/fragment.h"
#include "journal/format/segment.h"

// The first line is a file name. The rest is read as a fragment, an envelope and a segment.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  const Buffer input = Buffer::copy_of(std::as_bytes(std::span{data, size}));
  const std::size_t end = input.text().find('\n');
  if (end == std::string_view::npos) return 0;
  const auto name = journal::parse_file_name(input.text().substr(0, end));
  if (!name) return 0;
  const Buffer bytes = input.slice(end + 1);
  if (const auto fragment = journal::verify_fragment(ClusterId{}, *name, bytes))
    (void)journal::join_fragments(name->piece, {{name->role, *fragment}});
  if (const auto envelope = journal::parse_envelope(name->piece, bytes))
    PREDA_ASSERT(!journal::decrypt_piece(crypto::Secret{"wrong"}, name->piece, *envelope));
  if (const auto entries = journal::decode_segment(name->piece, bytes)) {
    std::string encoded;
    for (const raft::CommittedEntry& entry : *entries) journal::append_entry(encoded, entry);
    PREDA_ASSERT(encoded == bytes.text());
  }
  return 0;
}
