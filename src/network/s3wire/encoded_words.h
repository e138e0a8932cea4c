#pragma once

#include <string>
#include <string_view>

// User metadata in headers, which carry ASCII only: text beyond it goes as RFC 2047 has it, in both
// directions, as AWS does.
namespace predastore::s3 {

// "=?UTF-8?B?WsO8?=" and the like become text; what is no such word stays as it is. Words of
// UTF-8, ASCII and ISO-8859-1 are known.
std::string decode_words(std::string_view value);

// ASCII without control characters stays as it is.
std::string encode_words(std::string_view text);

}  // namespace predastore::s3
