#pragma once

#include <string>

namespace predastore::cli {

// Prints the URL of a new node's console and, if the node rejects sign-ins at that URL, the remedy.
void print_console_url(const std::string& url);

}  // namespace predastore::cli
