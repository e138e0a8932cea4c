// Locates the CA certificates of the operating system. The portable archive brings its own TLS
// libraries, whose built-in paths are correct on Debian and Ubuntu only.
#pragma once

#include <optional>
#include <string>

namespace predastore {

// Returns $SSL_CERT_FILE if it is set, and otherwise the first well-known bundle under `root`.
std::optional<std::string> find_ca_bundle(const std::string& root = "");

}  // namespace predastore
