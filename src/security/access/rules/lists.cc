#include "access/rules/lists.h"

namespace predastore::access {
namespace {

int position_of(const NamedTexts& list, std::string_view name) {
  const std::string folded = policy::fold_case(name);
  int index = 0;
  while (index < list.size() && policy::fold_case(list[index].name()) < folded) ++index;
  return index;
}

}  // namespace

void add_unique(Strings& list, const std::string& value) {
  if (!contains(list, value)) *list.Add() = value;
}

bool erase_value(Strings& list, std::string_view value) {
  const auto found = std::find(list.begin(), list.end(), value);
  if (found == list.end()) return false;
  list.erase(found);
  return true;
}

const pb::NamedText* find_named(const NamedTexts& list, std::string_view name) {
  const int index = position_of(list, name);
  if (index == list.size()) return nullptr;
  return policy::fold_case(list[index].name()) == policy::fold_case(name) ? &list[index] : nullptr;
}

void set_named(NamedTexts& list, const std::string& name, const std::string& text) {
  erase_named(list, name);
  const int index = position_of(list, name);
  pb::NamedText& added = *list.Add();
  added.set_name(name);
  added.set_text(text);
  for (int at = list.size() - 1; at > index; --at) list.SwapElements(at, at - 1);
}

bool erase_named(NamedTexts& list, std::string_view name) {
  if (find_named(list, name) == nullptr) return false;
  list.DeleteSubrange(position_of(list, name), 1);
  return true;
}

}  // namespace predastore::access
