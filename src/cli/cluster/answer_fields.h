#pragma once

#include <boost/json.hpp>
#include <concepts>
#include <cstdint>
#include <string>

namespace predastore::cli {

// Fields of what the administration answers, as far as they are there and of their type; else
// empty, zero, false or none. Texts are printable, as terminal.h says.
std::string text_of(const boost::json::object& object, const char* key);
double number_of(const boost::json::object& object, const char* key);
std::int64_t integer_of(const boost::json::object& object, const char* key);
bool flag_of(const boost::json::object& object, const char* key);
const boost::json::array* list_of(const boost::json::object& object, const char* key);

// For people.
std::string size_text(double bytes);  // 1.5 MiB
std::string size_text(std::integral auto bytes) { return size_text(static_cast<double>(bytes)); }
std::string time_text(std::int64_t ms_since_1970);  // 2026-01-31 23:59:59, UTC; "-" for zero

}  // namespace predastore::cli
