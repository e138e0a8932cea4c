#include "env/work_note.h"

#include <utility>

namespace predastore {
namespace {

thread_local std::string_view noted;

}  // namespace

void note_work(std::string_view what) { noted = what; }
std::string_view take_work_note() { return std::exchange(noted, {}); }

}  // namespace predastore
