#pragma once

#include <string>
#include <string_view>

#include "base/codec.h"

namespace predastore::raft {

// Small files and messages: magic | CRC32 of the body, u32 | body.
std::string sealed(std::string_view magic, const std::string& body);
// The body of what sealed() made with the same magic; not ok() when it is something else.
Decoder unsealed(std::string_view magic, ByteSpan bytes);

}  // namespace predastore::raft
