// Input: a host, a request target and a website configuration, on three lines. No text may break
// out of a Location header or an error page.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/assert.h"
#include "s3/website/routing.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore::s3;
  std::string_view input{reinterpret_cast<const char*>(data), size};
  const auto take_line = [&input] {
    std::string line{input.substr(0, input.find('\n'))};
    input.remove_prefix(std::min(input.size(), line.size() + 1));
    return line;
  };
  predastore::http::RequestHead head;
  head.headers.add("Host", take_line());
  head.target = take_line();
  const auto url = WebsiteUrl::parse(head, {"localhost"});
  if (!url) return 0;
  PREDA_ASSERT(url->is_directory() || !url->directory_location().starts_with("//"));
  const auto count_tags = [](const std::string& key) {
    return std::ranges::count(error_html(S3Error{}.with("Key", key), {}, "", ""), '<');
  };
  PREDA_ASSERT(count_tags(url->key) == count_tags(""));

  const auto stored = check_website(input, "bucket");
  if (!stored) return 0;
  const Website site = *read_website(*stored);
  for (const unsigned status : {0U, 404U}) {
    const auto redirect = find_redirect(site, *url, status);
    if (!redirect) continue;
    PREDA_ASSERT(redirect->status / 100 == 3 && redirect->location.starts_with("http"));
    PREDA_ASSERT(std::ranges::all_of(redirect->location, [](char c) { return c > ' '; }));
  }
  return 0;
}
