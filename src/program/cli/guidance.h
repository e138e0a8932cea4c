#pragma once

#include <string>
#include <string_view>

#include "cli/command.h"

// Leads users to the right command. Nothing here makes another word run a command.
namespace predastore::cli {

// Adds the first screen of the help, the advice for guessed words, and for commands with similar
// purposes the note that says which one to use. Call it after the last declaration.
void add_guidance(CommandLine& root);

// What to use instead of `predastore WORDS`, or an empty string.
std::string advice_for_guess(std::string_view words);

}  // namespace predastore::cli
