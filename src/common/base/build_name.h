#pragma once

#include <string_view>

namespace predastore {

// The version, followed by the commit unless this is a release: "0.1.0+1a3e147c05".
std::string_view build_name();

}  // namespace predastore
