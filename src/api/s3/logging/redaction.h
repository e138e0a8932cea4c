#pragma once

#include <string>
#include <string_view>

namespace predastore::s3 {

// Replaces signatures and session tokens in a URL by "XXXX", as AWS's access logs do. It does not
// parse the URL: a malformed URL, or one escaped inside another, still holds a valid signature.
std::string redact_credentials(std::string_view url);

}  // namespace predastore::s3
