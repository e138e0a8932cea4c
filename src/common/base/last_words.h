#pragma once

#include <string_view>

namespace predastore {

// For a process that ends now: writes `text` to standard error, and gives up after a second or two
// if nobody reads it or the disk hangs. May be called in a signal handler.
void write_last_words(std::string_view text) noexcept;

// `flush` is called before a failed assertion ends the process, to write what the log still holds.
// It must return soon, even if nobody reads the log.
void call_before_abort(void (*flush)()) noexcept;

}  // namespace predastore
