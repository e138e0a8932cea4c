#pragma once

#include <initializer_list>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace predastore::cli {

// A value, and the variable or flag that supplied it.
struct NamedValue {
  std::string name{};
  std::string text{};  // empty: not set

  std::vector<std::string> items() const;  // separated by commas or white space
  Error invalid(std::string_view reason) const;
};

// Environment variables. Each NAME can also be given as NAME_FILE, the path of a file with the
// value.
class Variables {
 public:
  explicit Variables(std::map<std::string, std::string> values) : values_(std::move(values)) {}
  static Variables of_process();
  static Variables of_entries(const std::vector<std::string>& entries);  // each is NAME=VALUE

  // Overrides the variables that have this prefix, from lines of the form `[export] NAME=VALUE`.
  Result<void> merge(std::string_view text, std::string_view prefix);
  void set_default(const std::string& name, std::string value);  // unless it has a value or a file

  // The first of `names` that is set, without surrounding white space.
  Result<NamedValue> load(std::initializer_list<const char*> names);
  // The variable itself, for a path that has no _FILE form.
  std::string get(const std::string& name);
  // The rest of each name that has this prefix.
  std::vector<std::string> suffixes_of(std::string_view prefix) const;
  // Removes the variables with this prefix, and returns the names of those that were never loaded.
  std::vector<std::string> discard(std::string_view prefix);
  // Maps each PREDASTORE_ variable that was never loaded to a loaded name that it resembles. Other
  // unknown names are normal: Kubernetes, for example, defines PREDASTORE_SERVICE_HOST.
  std::map<std::string, std::string> misspellings() const;
  const std::set<std::string>& loaded() const { return loaded_; }  // whether set or not

 private:
  std::map<std::string, std::string> values_;
  std::set<std::string> loaded_;
};

}  // namespace predastore::cli
