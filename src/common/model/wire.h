#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <type_traits>
#include <vector>

#include "base/codec.h"
#include "base/result.h"
#include "model/ids.h"

// Binary messages between nodes. A message lists its fields once, in a function that runs with
// either a Reader or a Writer:
//
//   constexpr auto kGreetingFields = [](auto& io, auto& greeting) {
//     io(greeting.node, greeting.term);
//     io.check(greeting.term != 0);
//     if (io.has_more()) io.text(greeting.name, kNameMaxBytes);  // added by a later release
//   };
//
// Numbers, enums and booleans are little-endian and as wide as their C++ type, so changing the type
// of a member changes the message. A string follows its length, a u32.
namespace predastore::wire {

// The number that precedes a list, and the largest value that a reader accepts.
template <std::unsigned_integral T>
struct Count {
  std::size_t max = std::numeric_limits<T>::max();
};
using Count8 = Count<std::uint8_t>;
using Count16 = Count<std::uint16_t>;
using Count32 = Count<std::uint32_t>;

template <class T>
concept Number = (std::integral<T> || std::is_enum_v<T>) && !std::same_as<T, bool>;

// Fills a default-constructed message from untrusted bytes. The first failure is final, and ends
// all lists. Bytes after the last field are ignored, unless the message calls end().
class Reader {
 public:
  explicit Reader(ByteSpan bytes) : in_(bytes) {}

  void operator()(auto&... fields) { (read(fields), ...); }

  // A byte. Any other value makes the message Unsupported.
  void version(std::uint8_t expected, const char* error) {
    if (in_.le<std::uint8_t>() == expected || !ok()) return;
    check(false, error);
    is_unsupported_ = true;
  }
  // A byte with one bit for each flag, from the lowest. The other bits must be zero.
  void flags(std::same_as<bool> auto&... values) {
    unsigned bits = in_.le<std::uint8_t>();
    ((values = (bits & 1) != 0, bits >>= 1), ...);
    check(bits == 0, "unknown flag");
  }
  // The writer truncates a longer string, and the reader rejects it.
  void text(std::string& value, std::size_t max_bytes) {
    read(value);
    check(value.size() <= max_bytes);
  }
  // A string without its length.
  void raw(std::string& value, std::size_t size_bytes) { value = as_text(in_.raw(size_bytes)); }

  // A count, and that many items. `each` lists the fields of an item. For plain values, pass `io`.
  template <class T>
  void list(auto& values, Count<T> limit, auto&& each) {
    const T count = in_.le<T>();
    if (check(count <= limit.max)) items(values, count, each);
  }
  // As list(), but the writer omits the items beyond the limit.
  void truncated_list(auto& values, auto limit, auto&& each) { list(values, limit, each); }
  // Items whose count follows from earlier fields.
  template <class Item>
  void items(std::vector<Item>& values, std::size_t count, auto&& each) {
    values.reserve(std::min(count, in_.remaining() / sizeof(Item)));  // the count is untrusted
    for (std::size_t i = 0; i < count && ok(); ++i) each(values.emplace_back());
  }

  // Whether the message continues with fields that a sender may omit. The writer returns its
  // argument; once that is false, it must not write any later field.
  bool has_more(bool /*is_sent*/ = true) const { return ok() && in_.remaining() > 0; }
  void end() { check(in_.remaining() == 0, "length mismatch"); }

  // Rejects the message unless `is_valid`. Returns ok(). The writer checks nothing.
  bool check(bool is_valid, const char* reason = "") {
    if (!is_valid && ok()) reason_ = reason;
    return ok();
  }
  // Assigns a member that is sent in another form. The writer does nothing.
  template <class T>
  void set(T& member, std::type_identity_t<T> value) {
    member = std::move(value);
  }

  bool ok() const { return in_.ok() && reason_ == nullptr; }
  Error error(ErrorCode code, std::string detail) const {
    if (is_unsupported_) return make_error(ErrorCode::Unsupported, reason_);
    if (reason_ != nullptr && *reason_ != '\0') detail.append(": ").append(reason_);
    return make_error(code, std::move(detail));
  }

 private:
  template <Number T>
  void read(T& value) {
    value = static_cast<T>(in_.le<std::make_unsigned_t<T>>());
  }
  template <class T, class Tag>
  void read(Strong<T, Tag>& value) {
    value = Strong<T, Tag>{in_.le<T>()};
  }
  template <std::size_t Size, class Tag>
  void read(FixedId<Size, Tag>& id) {
    std::ranges::copy(in_.raw(Size), id.bytes.begin());
  }
  void read(bool& value) { value = in_.le<std::uint8_t>() != 0; }
  void read(std::string& value) { value = in_.string(); }
  void read(ShardKey& key) { (*this)(key.object_id, key.chunk_index, key.role); }

  Decoder in_;
  const char* reason_ = nullptr;  // of the first failed check
  bool is_unsupported_ = false;
};

// The counterpart of Reader, which describes the methods.
class Writer {
 public:
  explicit Writer(Encoder& out) : out_(out) {}

  void operator()(const auto&... fields) { (write(fields), ...); }

  void version(std::uint8_t value, const char* /*error*/) { out_.le(value); }
  void flags(std::same_as<bool> auto... values) {
    static_assert(sizeof...(values) <= 8);
    unsigned bits = 0;
    unsigned position = 0;
    ((bits |= unsigned{values} << position++), ...);
    out_.le(static_cast<std::uint8_t>(bits));
  }
  void text(std::string_view value, std::size_t max_bytes) {
    out_.string(value.substr(0, max_bytes));
  }
  void raw(std::string_view value, std::size_t /*size_bytes*/) { out_.raw(as_bytes(value)); }

  template <class T>
  void list(const auto& values, Count<T> /*limit*/, auto&& each) {
    out_.le(static_cast<T>(values.size()));
    items(values, values.size(), each);
  }
  void truncated_list(const auto& values, auto limit, auto&& each) {
    list(std::span{values}.first(std::min(values.size(), limit.max)), limit, each);
  }
  void items(const auto& values, std::size_t /*count*/, auto&& each) {
    for (const auto& value : values) each(value);
  }

  bool has_more(bool is_sent = true) const { return is_sent; }
  void end() {}
  bool check(bool /*is_valid*/, const char* /*reason*/ = "") { return true; }
  template <class T>
  void set(const T& /*member*/, const std::type_identity_t<T>& /*value*/) {}

 private:
  template <Number T>
  void write(T value) {
    out_.le(static_cast<std::make_unsigned_t<T>>(value));
  }
  template <class T, class Tag>
  void write(Strong<T, Tag> value) {
    out_.le(value.value());
  }
  template <std::size_t Size, class Tag>
  void write(const FixedId<Size, Tag>& id) {
    out_.raw(id.span());
  }
  void write(std::same_as<bool> auto value) { out_.le(static_cast<std::uint8_t>(value)); }
  void write(const std::string& value) { out_.string(value); }
  void write(const ShardKey& key) { (*this)(key.object_id, key.chunk_index, key.role); }

  Encoder& out_;
};

// `prefix`: fields that the receiver consumes before it calls decode(), such as a frame's kind.
std::string encode(const auto& fields, const auto& message, const auto&... prefix) {
  Encoder out;
  Writer writer{out};
  writer(prefix...);
  fields(writer, message);
  return std::move(out).take();
}

template <class Message>
Result<Message> decode(const auto& fields, ByteSpan bytes, const char* error,
                       ErrorCode code = ErrorCode::Corruption) {
  Reader reader{bytes};
  Message message{};
  fields(reader, message);
  if (!reader.ok()) return reader.error(code, error);
  return message;
}

}  // namespace predastore::wire
