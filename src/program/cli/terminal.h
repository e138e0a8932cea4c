#pragma once

#include <string>
#include <string_view>

namespace predastore::cli {

// Text that users, their objects or other machines have named, as a terminal may have it. Control
// characters (of them escape codes are made, and new lines) and characters that hide or turn round
// what stands beside them become \xNN or \u{NNNN}, and so do bytes that are no UTF-8.
std::string printable(std::string_view text);
// The same for a text of several lines.
std::string printable_lines(std::string_view text);
// JSON with the same characters as \uNNNN, which means the same to its reader.
std::string printable_json(std::string_view json);

bool is_interactive();  // whether offer_to_cancel() would ask
// Prints `question`, and reads a line from the terminal. Empty after 30 seconds without a reply.
std::string read_reply(std::string_view question);
// Asks whether to continue, for a command that was released without a question. Scripts must keep
// working, so this returns true without a terminal. No reply in 30 seconds means no.
bool offer_to_cancel();

}  // namespace predastore::cli
