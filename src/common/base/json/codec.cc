#include "base/json/codec.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "base/utf8.h"

namespace predastore::json_detail {
namespace {

namespace json = boost::json;

json::value to_value(const JsonType& type, const void* value);

// Boost.JSON writes invalid UTF-8 unchanged, and parsers then reject the whole document.
json::string to_json_string(std::string_view text) {
  return is_utf8(text) ? json::string(text) : json::string(to_valid_utf8(text));
}

json::object with_fields(json::object object, const JsonType& type, const void* value) {
  for (const JsonType::Field& field : type.fields) {
    const void* member = field.locate(const_cast<void*>(value));  // only computes an address
    if (field.type->kind == Kind::optional && field.type->size(member) == 0) continue;
    object[field.name] = to_value(*field.type, member);
  }
  return object;
}

json::value to_value(const JsonType& type, const void* value) {
  const auto item = [&](std::size_t i) {
    return to_value(*type.item_type, type.item(value, i).value);
  };
  switch (type.kind) {
    case Kind::boolean: return *static_cast<const bool*>(value);
    case Kind::uint32: return *static_cast<const std::uint32_t*>(value);
    case Kind::int64: return *static_cast<const std::int64_t*>(value);
    case Kind::uint64: return *static_cast<const std::uint64_t*>(value);
    case Kind::number: return *static_cast<const double*>(value);
    case Kind::string: return to_json_string(*static_cast<const std::string*>(value));
    case Kind::enumeration:
      return json::string(type.names[*static_cast<const std::uint8_t*>(value)]);
    case Kind::optional:
    case Kind::nullable: return type.size(value) == 0 ? json::value() : item(0);
    case Kind::array: {
      json::array array;
      for (std::size_t i = 0; i < type.size(value); ++i) array.push_back(item(i));
      return array;
    }
    case Kind::map: {
      json::object map;
      for (std::size_t i = 0; i < type.size(value); ++i)
        map[to_json_string(type.item(value, i).key)] = item(i);
      return map;
    }
    case Kind::object: break;
  }
  return with_fields({}, type, value);
}

// Each function returns whether the JSON value was acceptable.
class JsonReader {
 public:
  explicit JsonReader(JsonOptions options) : options_(options) {}

  bool read(const json::value& from, const JsonType& type, void* to) {
    switch (type.kind) {
      case Kind::boolean:
        if (from.is_bool()) *static_cast<bool*>(to) = from.get_bool();
        return from.is_bool();
      case Kind::uint32: return read_number<std::uint32_t>(from, to);
      case Kind::int64: return read_number<std::int64_t>(from, to);
      case Kind::uint64: return read_number<std::uint64_t>(from, to);
      case Kind::number: return read_number<double>(from, to);
      case Kind::string:
        if (from.is_string()) *static_cast<std::string*>(to) = filtered(from.get_string());
        return from.is_string();
      case Kind::enumeration: return from.is_string() && read_name(from.get_string(), type, to);
      case Kind::optional:
      case Kind::nullable:
        return (type.kind == Kind::nullable && from.is_null()) || append(from, type, to, {});
      case Kind::array:
        return from.is_array() && std::ranges::all_of(from.get_array(), [&](const auto& item) {
                 return append(item, type, to, {});
               });
      case Kind::map:
        return from.is_object() && std::ranges::all_of(from.get_object(), [&](const auto& item) {
                 return append(item.value(), type, to, filtered(item.key()));
               });
      case Kind::object: break;
    }
    return from.is_object() && read_fields(from.get_object(), type, to);
  }

  const std::string& rejected_field() const { return rejected_field_; }

 private:
  bool read_fields(const json::object& from, const JsonType& type, void* to) {
    for (const json::key_value_pair& entry : from) {
      const std::string_view name = entry.key();
      const auto field = std::ranges::find(type.fields, name, &JsonType::Field::name);
      const bool is_read =
          field != type.fields.end() && read(entry.value(), *field->type, field->locate(to));
      if (is_read || !options_.is_strict) continue;
      if (rejected_field_.empty()) rejected_field_ = name;
      return false;
    }
    return true;
  }

  bool append(const json::value& from, const JsonType& type, void* to, std::string_view key) {
    if (read(from, *type.item_type, type.append(to, key))) return true;
    // A mistyped optional string stays present but empty, so that validation still sees it.
    if (type.kind != Kind::optional || type.item_type->kind != Kind::string) type.remove_last(to);
    return !options_.is_strict;
  }

  static bool read_name(std::string_view name, const JsonType& type, void* to) {
    const auto found = std::ranges::find(type.names, name);
    if (found == type.names.end()) return false;
    *static_cast<std::uint8_t*>(to) = static_cast<std::uint8_t>(found - type.names.begin());
    return true;
  }

  template <class Number>
  bool read_number(const json::value& from, void* to) const {
    // Released behaviour of the admin API: only strict requests may write an integer as 1.0.
    if (std::is_integral_v<Number> && from.is_double() && !options_.is_strict) return false;
    boost::system::error_code error;
    const auto number = from.to_number<Number>(error);
    if (!error) *static_cast<Number*>(to) = number;
    return !error;
  }

  std::string filtered(std::string_view text) const {
    return options_.filter != nullptr ? options_.filter(text) : std::string{text};
  }

  JsonOptions options_;
  std::string rejected_field_;
};

}  // namespace

std::string encode(const JsonType& type, const void* value, std::string_view base) {
  boost::system::error_code error;
  json::value parsed = json::parse(base, error);
  if (!parsed.is_object()) return json::serialize(to_value(type, value));
  return json::serialize(with_fields(std::move(parsed.get_object()), type, value));
}

Result<void> decode(const JsonType& type, void* value, std::string_view text, JsonOptions options) {
  boost::system::error_code error;
  const json::value parsed = json::parse(text, error);
  if (!parsed.is_object())
    return make_error(ErrorCode::InvalidArgument, "the body must be a JSON object");
  JsonReader reader{options};
  if (reader.read(parsed, type, value)) return {};
  return make_error(ErrorCode::InvalidArgument, "\"" + reader.rejected_field() +
                                                    "\" is an unknown field or has the wrong type");
}

}  // namespace predastore::json_detail
