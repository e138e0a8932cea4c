#include <span>

#include "base/buffer.h"
#include "events/s3_target.h"
#include "events/target_checks.h"

// A stored URL has no credentials, and a stored target is read back unchanged.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  const std::string_view text = as_text(std::as_bytes(std::span{data, size}));
  if (const auto url = events::parse_target_url(text)) {
    const events::TargetUrl stored = events::parse_target_url(url->url).value();
    PREDA_ASSERT(stored.url == url->url);
    PREDA_ASSERT(!stored.user && !stored.password && !stored.token);
    PREDA_ASSERT(url->shown.find('@') == std::string::npos);
  }
  if (const auto address = events::parse_s3_address(text))
    PREDA_ASSERT(address->bucket.find_first_of("/?%*") == std::string::npos);
  if (const auto target = events::Target::decode(text)) {
    (void)events::check_target(*target);
    PREDA_ASSERT(events::Target::decode(target->encode()) == target);
  }
  return 0;
}
