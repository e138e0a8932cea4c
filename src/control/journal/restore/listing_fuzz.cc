#include <span>

#include "journal/restore/restore_plan.h"
#include "journal/storage/messages.h"

// No listing yields a plan with a gap.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  const Buffer input = Buffer::copy_of(std::as_bytes(std::span{data, size}));
  (void)journal::decode_message<journal::Request>(input);
  const auto response = journal::decode_message<journal::Response>(input);
  if (!response) return 0;
  journal::Catalog catalog;
  for (const std::string& text : response->names) {
    if (const auto name = journal::parse_file_name(text)) catalog.add(*name, {});
  }
  const auto plan = journal::plan_restore(catalog, {});
  if (!plan) return 0;
  std::uint64_t index = plan->chain.checkpoint.name.last;
  for (const journal::Piece& segment : plan->chain.segments) {
    PREDA_ASSERT(segment.name.first <= index + 1 && segment.name.last > index);
    index = segment.name.last;
  }
  PREDA_ASSERT(index == plan->last_index);
  return 0;
}
