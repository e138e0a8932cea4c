#pragma once

#include <string>

// Checks of `--host`. IPv6 addresses may have brackets. Host names are not resolved.
namespace predastore::procedures {

// Without a scheme, port or path.
bool is_bare_host(const std::string& host);
// 0.0.0.0 or ::, where a server can listen but no other node can connect.
bool is_wildcard_host(const std::string& host);
// An IP address that this machine cannot listen on.
bool is_foreign_host(const std::string& host);

}  // namespace predastore::procedures
