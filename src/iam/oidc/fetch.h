#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

// Requests to identity providers. Account administrators choose the URLs, so the requests must not
// reach services that trust the node's own host or link.
namespace predastore::iam::oidc {

bool is_loopback_url(const std::string& url);
// Requires HTTPS, except on a loopback host where that is allowed.
Result<void> check_url(const std::string& url, bool allows_loopback);
// Applies to the address that a host name resolves to.
bool is_allowed_address(std::string_view address, bool allows_loopback);

// Blocks for at most 5 s. Reads at most 256 KiB, and follows no redirect.
Result<std::string> fetch_document(const std::string& url, bool allows_loopback);
// Posts a form within the same limits. A response with status 400 or 401 is returned too, because
// it describes an OAuth error.
Result<std::string> post_form(const std::string& url, std::string_view form,
                              const std::string& authorization, bool allows_loopback);

}  // namespace predastore::iam::oidc
