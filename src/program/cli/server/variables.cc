#include "cli/server/variables.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "base/parse.h"
#include "config/config.h"

namespace predastore::cli {
namespace {

constexpr std::size_t kValueFileMaxBytes = 65'536;

std::string without_padding(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  return std::string{strip(text)};
}

Result<NamedValue> load_value_file(const NamedValue& file) {
  // As in MinIO, a relative path may be the name of a Docker secret.
  const auto secret = std::filesystem::path{"/run/secrets"} / file.text;
  std::error_code error;
  const std::string path = std::filesystem::exists(secret, error) ? secret.string() : file.text;
  std::string text(kValueFileMaxBytes + 1, '\0');
  std::ifstream stream{path, std::ios::binary};
  stream.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!stream.is_open() || stream.bad())
    return file.invalid(
        fmt::format("cannot read {}: {}", path, std::generic_category().message(errno)));
  text.resize(static_cast<std::size_t>(stream.gcount()));
  if (text.size() > kValueFileMaxBytes) return file.invalid(path + " is larger than 64 KiB");
  if (!node::encoding_problem(text).empty()) return file.invalid(path + " must be UTF-8 text");
  NamedValue value{file.name, without_padding(text)};
  if (value.text.empty()) return file.invalid(path + " is empty");
  return value;
}

}  // namespace

std::vector<std::string> NamedValue::items() const {
  constexpr std::string_view kSeparators = ", \t\r\n";
  std::vector<std::string> found;
  for (std::size_t at = text.find_first_not_of(kSeparators); at != std::string::npos;) {
    const std::size_t end = text.find_first_of(kSeparators, at);
    found.push_back(text.substr(at, end - at));
    at = text.find_first_not_of(kSeparators, end);
  }
  return found;
}

Error NamedValue::invalid(std::string_view reason) const {
  return make_error(ErrorCode::InvalidArgument, fmt::format("{}: {}", name, reason));
}

Variables Variables::of_process() {
  std::vector<std::string> entries;
  for (char* const* entry = environ; *entry != nullptr; ++entry) entries.emplace_back(*entry);
  return of_entries(entries);
}

Variables Variables::of_entries(const std::vector<std::string>& entries) {
  std::map<std::string, std::string> values;
  for (const std::string_view text : entries) {
    const std::size_t equals = text.find('=');
    if (equals != std::string_view::npos)
      values.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return Variables{std::move(values)};
}

Result<void> Variables::merge(std::string_view text, std::string_view prefix) {
  if (const std::string_view problem = node::encoding_problem(text); !problem.empty())
    return make_error(ErrorCode::InvalidArgument, std::string{problem});
  for (int number = 1; !text.empty(); ++number) {
    const std::string line = without_padding(take_until(text, '\n'));
    if (line.find('\r') != std::string::npos)
      return make_error(ErrorCode::InvalidArgument,
                        fmt::format("line {} ends with CR. Use LF or CRLF", number));
    if (line.empty() || line.starts_with('#')) continue;
    if (line.find('=') == std::string::npos)
      return make_error(ErrorCode::InvalidArgument,
                        fmt::format("line {} is not NAME=VALUE", number));
    std::string_view value = line;
    if (const std::string_view word = "export"; value.starts_with(word))
      value.remove_prefix(word.size());
    const std::string name{strip(take_until(value, '='))};
    value = strip(value);
    if (value.size() > 1 && value.front() == value.back() && (value[0] == '"' || value[0] == '\''))
      value = value.substr(1, value.size() - 2);
    if (name.starts_with(prefix)) values_[name] = value;
  }
  return {};
}

void Variables::set_default(const std::string& name, std::string value) {
  if (!values_.contains(name + "_FILE")) values_.emplace(name, std::move(value));
}

Result<NamedValue> Variables::load(std::initializer_list<const char*> names) {
  for (const char* const name : names) {
    NamedValue value{name, get(name)};
    const NamedValue file{value.name + "_FILE", get(value.name + "_FILE")};
    if (!value.text.empty() && !file.text.empty())
      return value.invalid(file.name + " is set too. Set only one of them");
    if (!file.text.empty()) return load_value_file(file);
    if (!value.text.empty()) return value;
  }
  return NamedValue{*names.begin(), {}};
}

std::vector<std::string> Variables::suffixes_of(std::string_view prefix) const {
  std::vector<std::string> suffixes;
  for (const auto& [name, text] : values_) {
    if (name.starts_with(prefix)) suffixes.push_back(name.substr(prefix.size()));
  }
  return suffixes;
}

std::vector<std::string> Variables::discard(std::string_view prefix) {
  std::vector<std::string> unused;
  auto at = values_.lower_bound(std::string{prefix});
  for (; at != values_.end() && at->first.starts_with(prefix); at = values_.erase(at)) {
    if (!loaded_.contains(at->first)) unused.push_back(at->first);
  }
  return unused;
}

std::map<std::string, std::string> Variables::misspellings() const {
  const std::string prefix = "PREDASTORE_";
  std::vector<std::string> suffixes;
  for (const std::string& name : loaded_) {
    if (name.starts_with(prefix)) suffixes.push_back(name.substr(prefix.size()));
  }
  std::map<std::string, std::string> found;
  for (const auto& [name, text] : values_) {
    if (!name.starts_with(prefix) || text.empty() || loaded_.contains(name)) continue;
    const std::string suffix = name.substr(prefix.size());
    if (const auto meant = node::did_you_mean(suffix, suffixes))
      found.emplace(name, prefix + *meant);
    else if (loaded_.contains("MINIO_" + suffix))
      found.emplace(name, "MINIO_" + suffix);
  }
  return found;
}

std::string Variables::get(const std::string& name) {
  loaded_.insert(name);
  const auto found = values_.find(name);
  return found == values_.end() ? std::string{} : without_padding(found->second);
}

}  // namespace predastore::cli
