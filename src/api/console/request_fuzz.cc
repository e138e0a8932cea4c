#include <cstddef>
#include <cstdint>
#include <string>

#include "console/browser.h"
#include "console/folder_download.h"
#include "console/s3_relay.h"
#include "console/single_sign_on.h"
#include "console/zip_writer.h"
#include "s3wire/query.h"

// Everything that the console parses from a browser: the input as a header, a query and a key.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  using namespace predastore::console;
  const std::string input{reinterpret_cast<const char*>(data), size};
  const http::RequestHead head{.method = "POST",
                               .headers = {{"Host", "node"}, {"Origin", input}, {"Cookie", input}}};
  if (is_same_origin(head, {})) PREDA_ASSERT(page_origin(head, {}).authority == "node");
  PREDA_ASSERT(Cookie("session", {}).find(head.headers).find(';') == std::string_view::npos);
  if (const auto attempt = OidcAttempt::decode(input))
    PREDA_ASSERT(OidcAttempt::decode(attempt->encode()));

  if (const auto relayed = to_s3_target(input)) {
    const http::RequestHead request{.target = relayed->target, .headers = {}};
    PREDA_ASSERT(s3::decode_path(request.path()).value().ends_with(relayed->key));
    PREDA_ASSERT(s3::Query::parse(request.query()).has_value());
  }
  if (const auto selection = parse_selection(input)) {
    for (const std::string& key : selection->keys) PREDA_ASSERT(key.starts_with(selection->base));
  }

  PREDA_ASSERT(attachment_header(input).find_first_of("\r\n\"") == std::string::npos);
  const std::string path = "/" + safe_entry_name(input) + "x";
  PREDA_ASSERT(path.find("/../") == std::string::npos && path.find("//") == std::string::npos);
  PREDA_ASSERT(path.find_first_of("\\:") == std::string::npos);
  return 0;
}
