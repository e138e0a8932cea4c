#pragma once

#include <string>
#include <vector>

namespace predastore::cli {

// Replaces the `known_secrets`, PEM private keys, join tokens, credentials and paths in URLs, and
// the values of fields whose name suggests a secret. The server logs none of these, but a log file
// can also contain its standard output and the output of other programs.
std::string redact(const std::string& text, const std::vector<std::string>& known_secrets);

// Keeps the line numbers.
std::string without_toml_comments(const std::string& text);

}  // namespace predastore::cli
