#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "access/identity/record.h"

// Edits of the repeated fields of an entity. The erase functions return false if nothing matched.
namespace predastore::access {

using Strings = google::protobuf::RepeatedPtrField<std::string>;

inline bool contains(const Strings& list, std::string_view value) {
  return std::find(list.begin(), list.end(), value) != list.end();
}
void add_unique(Strings& list, const std::string& value);
bool erase_value(Strings& list, std::string_view value);

// Tags and inline policies. Their names are case-insensitive and sorted.
using NamedTexts = google::protobuf::RepeatedPtrField<pb::NamedText>;

const pb::NamedText* find_named(const NamedTexts& list, std::string_view name);
void set_named(NamedTexts& list, const std::string& name, const std::string& text);
bool erase_named(NamedTexts& list, std::string_view name);

}  // namespace predastore::access
