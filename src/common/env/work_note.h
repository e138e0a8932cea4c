#pragma once

#include <string_view>

namespace predastore {

// Says what the loop of this thread is at, for the line about what held it up. `what` is a literal.
// What is known to be able to take long says so first; it costs a store to memory.
void note_work(std::string_view what);
std::string_view take_work_note();  // empty: nobody said anything since the last one was taken

}  // namespace predastore
