#pragma once

#include <array>
#include <boost/describe/class.hpp>
#include <boost/describe/members.hpp>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <vector>

// Turns BOOST_DESCRIBE_STRUCT annotations into constant tables. The codec interprets these tables,
// so a struct instantiates no serialization code, and its users do not include Boost.JSON.
namespace predastore {

// Encoded as null when empty. An empty std::optional is omitted instead.
template <class T>
struct Nullable : std::optional<T> {
  using std::optional<T>::optional;
};

// A JSON object with arbitrary keys, in insertion order.
template <class T>
using JsonMap = std::vector<std::pair<std::string, T>>;

struct JsonType {
  enum class Kind : std::uint8_t {
    boolean,
    uint32,
    int64,
    uint64,
    number,
    string,
    enumeration,
    optional,
    nullable,
    array,
    map,
    object
  };
  struct Field {
    const char* name;
    const JsonType* type;
    void* (*locate)(void* object);
  };
  struct Item {
    std::string_view key;  // maps only
    const void* value;
  };

  Kind kind;
  // Objects.
  const std::type_info* id = nullptr;
  std::span<const Field> fields{};
  // Containers. An optional is a container of at most one item.
  const JsonType* item_type = nullptr;
  std::size_t (*size)(const void* container) = nullptr;
  Item (*item)(const void* container, std::size_t index) = nullptr;
  void* (*append)(void* container, std::string_view key) = nullptr;
  void (*remove_last)(void* container) = nullptr;
  // Enumerations, by value.
  std::span<const std::string_view> names{};
};

template <class T>
struct JsonTypeOf;

namespace json_detail {

using Kind = JsonType::Kind;

template <Kind kKind>
struct Scalar {
  static constexpr JsonType kType{.kind = kKind};
};

template <class C, class T, Kind kKind>
struct Container {
  static constexpr bool kIsOptional = kKind == Kind::optional || kKind == Kind::nullable;

  static std::size_t size(const void* container) {
    const C& items = *static_cast<const C*>(container);
    if constexpr (kIsOptional)
      return items ? 1 : 0;
    else
      return items.size();
  }
  static JsonType::Item item(const void* container, [[maybe_unused]] std::size_t index) {
    const C& items = *static_cast<const C*>(container);
    if constexpr (kIsOptional)
      return {{}, &*items};
    else if constexpr (kKind == Kind::map)
      return {items[index].first, &items[index].second};
    else
      return {{}, &items[index]};
  }
  static void* append(void* container, [[maybe_unused]] std::string_view key) {
    C& items = *static_cast<C*>(container);
    if constexpr (kIsOptional)
      return &items.emplace();
    else if constexpr (kKind == Kind::map)
      return &items.emplace_back(key, T{}).second;
    else
      return &items.emplace_back();
  }
  static void remove_last(void* container) {
    C& items = *static_cast<C*>(container);
    if constexpr (kIsOptional)
      items.reset();
    else
      items.pop_back();
  }

  static constexpr JsonType kType{kKind, nullptr, {},     &JsonTypeOf<T>::kType,
                                  size,  item,    append, remove_last};
};

template <class T, auto kMember>
void* locate(void* object) {
  return &(static_cast<T*>(object)->*kMember);
}

template <class Member, class Owner>
constexpr const JsonType* member_type(Member Owner::*) {
  return &JsonTypeOf<Member>::kType;
}

template <class T, template <class...> class List, class... Members>
constexpr std::array<JsonType::Field, sizeof...(Members)> fields(List<Members...>) {
  return {JsonType::Field{Members::name, member_type(Members::pointer),
                          locate<T, Members::pointer>}...};
}

}  // namespace json_detail

template <class T>
struct JsonTypeOf {
  static constexpr auto kFields =
      json_detail::fields<T>(boost::describe::describe_members < T,
                             boost::describe::mod_public | boost::describe::mod_inherited > {});
  static constexpr JsonType kType{
      .kind = JsonType::Kind::object, .id = &typeid(T), .fields = kFields};
};
// An enumeration is a string. Declare `constexpr json_names(T)` beside it.
template <class T>
  requires std::is_enum_v<T>
struct JsonTypeOf<T> {
  static_assert(std::is_same_v<std::underlying_type_t<T>, std::uint8_t>);
  static constexpr auto kNames = json_names(T{});
  static constexpr JsonType kType{.kind = JsonType::Kind::enumeration, .names = kNames};
};
template <>
struct JsonTypeOf<bool> : json_detail::Scalar<JsonType::Kind::boolean> {};
template <>
struct JsonTypeOf<std::uint32_t> : json_detail::Scalar<JsonType::Kind::uint32> {};
template <>
struct JsonTypeOf<std::int64_t> : json_detail::Scalar<JsonType::Kind::int64> {};
template <>
struct JsonTypeOf<std::uint64_t> : json_detail::Scalar<JsonType::Kind::uint64> {};
template <>
struct JsonTypeOf<double> : json_detail::Scalar<JsonType::Kind::number> {};
template <>
struct JsonTypeOf<std::string> : json_detail::Scalar<JsonType::Kind::string> {};
template <class T>
struct JsonTypeOf<std::optional<T>>
    : json_detail::Container<std::optional<T>, T, JsonType::Kind::optional> {};
template <class T>
struct JsonTypeOf<Nullable<T>> : json_detail::Container<Nullable<T>, T, JsonType::Kind::nullable> {
};
template <class T>
struct JsonTypeOf<std::vector<T>>
    : json_detail::Container<std::vector<T>, T, JsonType::Kind::array> {};
template <class T>
struct JsonTypeOf<JsonMap<T>> : json_detail::Container<JsonMap<T>, T, JsonType::Kind::map> {};

}  // namespace predastore
