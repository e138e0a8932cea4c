#pragma once

#include <string_view>

namespace predastore {

// Which build this is, for people: the version and, where it is known, the commit:
// "0.1.0+1a3e147c05".
std::string_view build_name();
std::string_view version();  // "0.1.0"

}  // namespace predastore
