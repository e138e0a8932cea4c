#include <span>

#include "base/buffer.h"
#include "outbound/url.h"

// An accepted origin names one server, and is safe in a Host header.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  const std::string_view text = as_text(std::as_bytes(std::span{data, size}));
  const auto url = outbound::parse_url(text);
  if (!url) return 0;
  PREDA_ASSERT(url->origin + url->target == text);
  PREDA_ASSERT(url->authority.find_first_of("\r\n @/\\") == std::string::npos);
  PREDA_ASSERT(outbound::parse_endpoint(url->origin).value().authority == url->authority);
  return 0;
}
