#include "base/assert.h"
#include "outbound/url.h"

// No entry hides a later one.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore::outbound;
  const std::string list{reinterpret_cast<const char*>(data), size};
  for (const char* text : {"http://a.example.org", "http://192.0.2.1", "http://[2001:db8::1]"}) {
    const Url url = parse_url(text).value();
    PREDA_ASSERT(matches_no_proxy(list + ',' + url.server.host, url));
  }
  return 0;
}
